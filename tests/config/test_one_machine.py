"""Values that work only on one machine, and the file of a forwarder's own machine."""

import pytest
import yaml

from zmqchat import config
from zmqchat.errors import ConfigError

SERVER = {"database": "mysql://zmqchat@10.0.0.9/zmqchat"}
FORWARDER = {"name": "f1", "xsub": "tcp://127.0.0.1:5559", "xpub": "tcp://127.0.0.1:5560"}
THROUGH = {"mesh": {"topology": "forwarder"}, "forwarders": [FORWARDER]}
APART = {"http": "10.0.0.{}:8001", "mesh": "tcp://10.0.0.{}:5561"}


def load(tmp_path, content, **options):
    (file := tmp_path / "nodes.yaml").write_text(yaml.safe_dump(content))
    config.load(file, {}, warnings := [], **options)
    return warnings


@pytest.mark.parametrize(
    ("entry", "keys", "expected"),
    [
        (APART, SERVER, []),
        (APART, {}, ["SQLite"]),
        ({"http": APART["http"]}, SERVER, ["n1, n2 at a loopback address; set mesh"]),
        ({"http": APART["http"]}, SERVER | THROUGH, ["f1 at a loopback address; set xsub"]),
        (APART | {"http": "127.0.0.1:800{}"}, SERVER, ["set http"]),
        (APART | {"http": "127.0.0.1:800{}", "url": "https://n{}.example.com"}, SERVER, []),
        ({"http": "*:8001"}, {"url": "https://chat.example.com"}, ["SQLite", "set mesh"]),
        ({"http": "*:800{}", "url": "http://10.0.0.{}"}, SERVER, ["set mesh"]),
        # One machine:
        ({"http": "127.0.0.{}:8001"}, {}, []),
        ({"http": "10.0.0.1:800{}"}, THROUGH, []),
        ({"http": "*:800{}", "url": "https://n{}.example.com"}, {}, []),
    ],
)
def test_each_value_gets_one_warning(tmp_path, entry, keys, expected):
    nodes = [{"name": f"n{n}"} | {k: v.format(n) for k, v in entry.items()} for n in (1, 2)]
    warnings = load(tmp_path, {"nodes": nodes, "mesh": {"insecure": True}} | keys)
    assert len(warnings) == len(expected), warnings
    assert all(map(str.__contains__, warnings, expected, strict=False)), warnings


def test_only_a_forwarder_needs_no_nodes(tmp_path):
    own_file = {"forwarders": [FORWARDER]}
    assert load(tmp_path, own_file, may_lack_nodes=True) == []
    with pytest.raises(ConfigError, match="nodes: missing"):
        load(tmp_path, own_file)
    with pytest.raises(ConfigError, match="nodes: missing"):
        load(tmp_path, own_file | SERVER, may_lack_nodes=True)


@pytest.mark.parametrize(("key", "path"), [("sites", "auth.sites"), ("topology", "mesh.topology")])
def test_a_key_outside_its_section_names_that_section(tmp_path, key, path):
    with pytest.raises(ConfigError, match=f"{key}: unknown key; did you mean {path}"):
        load(tmp_path, {"nodes": [{"name": "n1", "http": "127.0.0.1:0"}], key: "x"})
