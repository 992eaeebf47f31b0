"""The keys and variables of ``files.store``."""

import pytest

from zmqchat.config import Config, Node
from zmqchat.config.key_specs import leaf_keys
from zmqchat.config.printing import shared_hashes
from zmqchat.config.rules import rule_violations
from zmqchat.config.secrets import read_store_credentials
from zmqchat.config.sections.data import STORE_VARIABLES, Files, parse_bucket_address
from zmqchat.config.values import find_errors
from zmqchat.errors import ConfigError


def configure(**files):
    return Config(nodes=[Node(name="n1", http="127.0.0.1:0")], files=Files(**files))


def test_the_parts_of_an_address():
    found = parse_bucket_address("s3:https://[::1]:9000/shop/chat/files")
    assert found == ("https://[::1]:9000", "::1", "shop", "chat/files")
    found = parse_bucket_address("s3:https://shop.s3.example")
    assert found == ("https://shop.s3.example", "shop.s3.example", "", "")


@pytest.mark.parametrize(
    "text",
    [
        "/srv/files",
        "s3://shop",
        "s3:https://s3.example//chat",
        "s3:https://id:hidden/x@s3.example/shop",
        "s3:https://s3.example:99999/shop",
        "s3:https://s3.example/shop/../other",
        "s3:https://s3.example/" + "a" * 200,
    ],
)
def test_an_invalid_address(text):
    (error,) = find_errors(text, leaf_keys(Config)["files.store"], "files.store")
    assert "expected s3:https://HOST/BUCKET" in error
    assert "hidden" not in error


def test_http_is_only_for_internal_buckets():
    (error,) = rule_violations(configure(store="s3:http://s3.example/shop"))
    assert "files.store_internal" in error
    internal = configure(store="s3:http://s3.example/shop", store_internal=True)
    assert not list(rule_violations(internal))


@pytest.mark.parametrize("other_types", [None, False])
def test_nodes_compare_their_buckets(other_types):
    with_bucket = configure(store="s3:https://s3.example/shop", other_types=other_types)
    assert shared_hashes(with_bucket) != shared_hashes(configure(other_types=other_types))


def test_credentials(tmp_path):
    key_id, secret = STORE_VARIABLES
    (tmp_path / "secret").write_text("abc\n")
    variables = {key_id: "id", f"{secret}_FILE": str(tmp_path / "secret")}
    assert read_store_credentials(variables) == ("id", "abc")
    for value, error in ((" ", "missing"), ("a\nb", "expected one line")):
        with pytest.raises(ConfigError, match=f"{key_id}: {error}"):
            read_store_credentials(variables | {key_id: value})
