"""Upgrade from 0.8: its `doctor` expects the same hashes for the same nodes.yaml."""

import pytest

from tests.config.loading import load_text
from zmqchat.config import as_yaml, shared_hashes
from zmqchat.config.sections.limits import get_mail_file_limit
from zmqchat.protocol.file_types import FILE_TYPES, NEW_FILE_TYPES

FILE = """\
nodes: [{name: n1, http: "127.0.0.1:8001"}]
support: {hours: {weekdays: "9:00-17:00"}}
auth:
  sites:
    - {name: shop, look: {colour: "#2f6b3a", greeting: {en: Hello, zh: ""}}}
    - {name: blog}
webhooks: [{url: "https://shop.example/hook", secret_file: secret}]
mail: {server: "mail.example:587", sender: chat@shop.example}
"""
RELEASED = {
    "cluster": "52ccd853",
    "support": "29c1031f",
    "auth": "1b7aa0a1",
    "sessions": "c05dda47",
    "mesh": "221c246d",
    "forwarders": "4f53cda1",
    "allowed_origins": "4f53cda1",
    "webhooks": "6653759f",
    "mail": "9aa6f3f6",
    "files": "e7123912",
    "limits": "9ffac953",
}


def test_hashes_equal_those_of_the_previous_release(tmp_path):
    assert shared_hashes(load_text(tmp_path, FILE)) == RELEASED


def test_all_file_types_of_the_previous_release_hash_like_the_default(tmp_path):
    types = [mime for mime in FILE_TYPES if mime not in NEW_FILE_TYPES]
    assert shared_hashes(load_text(tmp_path, f"{FILE}files: {{types: {types}}}")) == RELEASED
    assert shared_hashes(load_text(tmp_path, f"{FILE}files: {{types: {types[1:]}}}")) != RELEASED


def test_nodes_may_differ_in_their_use_of_the_model(tmp_path):
    text = FILE + "suggestions: {enabled: true, model_dir: models}"
    assert shared_hashes(load_text(tmp_path, text)) == RELEASED


def test_new_keys_count_when_they_are_set(tmp_path):
    text = FILE.replace("blog", "blog, language: de") + "retention: {files_days: 30}"
    hashes = shared_hashes(load_text(tmp_path, text))
    assert {name for name in hashes if hashes[name] != RELEASED.get(name)} == {"auth", "retention"}


@pytest.mark.parametrize(
    ("limits", "size", "is_default"),
    [
        ("{}", 25 * 2**20, True),
        ("{file_bytes: 10485760}", 10 * 2**20, True),
        ("{file_bytes: 5}", 5, False),
        ("{file_bytes: 10485760, mail_file_bytes: 9}", 9, False),
    ],
)
def test_a_chosen_file_size_still_applies_to_mail(tmp_path, limits, size, is_default):
    config = load_text(tmp_path, f"{FILE}limits: {limits}")
    assert get_mail_file_limit(load_text(tmp_path, as_yaml(config)).limits) == size
    assert (shared_hashes(config)["limits"] == RELEASED["limits"]) == is_default


@pytest.mark.parametrize("has_list", [True, False])
def test_a_list_of_every_type_is_still_a_list(tmp_path, has_list):
    config = load_text(tmp_path, FILE + f"files: {{types: [{', '.join(FILE_TYPES)}]}}" * has_list)
    for one in (config, load_text(tmp_path, as_yaml(config))):
        assert (one.files.with_other_types() == list(FILE_TYPES)) == has_list
        assert shared_hashes(one)["files"] == RELEASED["files"]
