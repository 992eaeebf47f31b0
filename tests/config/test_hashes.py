"""Nodes compare their configurations by a hash of each shared section."""

import pytest

from tests.config.loading import load_text
from zmqchat.config import as_yaml, shared_hashes
from zmqchat.config.sections.limits import get_mail_file_limit
from zmqchat.protocol.file_types import FILE_TYPES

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


@pytest.mark.parametrize(
    ("text", "sections"),
    [
        pytest.param(FILE + "suggestions: {enabled: true, model_dir: models}", set(), id="model"),
        pytest.param(FILE.replace("file: secret", "file: other"), set(), id="path"),
        pytest.param(FILE.replace("blog", "blog, language: de"), {"auth"}, id="site"),
        pytest.param(FILE + "retention: {files_days: 30}", {"retention"}, id="section"),
        pytest.param(FILE + "limits: {file_bytes: 10485760}", {"limits"}, id="limit for mail"),
    ],
)
def test_only_what_nodes_must_share_changes_a_hash(tmp_path, text, sections):
    before, after = (shared_hashes(load_text(tmp_path, one)) for one in (FILE, text))
    assert {name for name in after if after[name] != before[name]} == sections


@pytest.mark.parametrize(
    ("limits", "size"),
    [
        ("{}", 25 * 2**20),
        ("{file_bytes: 10485760}", 10 * 2**20),
        ("{file_bytes: 5}", 5),
        ("{file_bytes: 10485760, mail_file_bytes: 9}", 9),
    ],
)
def test_a_chosen_file_size_still_applies_to_mail(tmp_path, limits, size):
    config = load_text(tmp_path, f"{FILE}limits: {limits}")
    printed = load_text(tmp_path, as_yaml(config))
    assert get_mail_file_limit(printed.limits) == size
    assert shared_hashes(printed)["limits"] == shared_hashes(config)["limits"]


@pytest.mark.parametrize("has_list", [True, False])
def test_a_list_of_every_type_is_still_a_list(tmp_path, has_list):
    config = load_text(tmp_path, FILE + f"files: {{types: [{', '.join(FILE_TYPES)}]}}" * has_list)
    printed = load_text(tmp_path, as_yaml(config))
    for one in (config, printed):
        assert (one.files.with_other_types() == list(FILE_TYPES)) == has_list
    assert shared_hashes(printed) == shared_hashes(config)
