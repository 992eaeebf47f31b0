"""Commands print no control characters of users, and their JSON and YAML keep them."""

import json
import re
from pathlib import Path

import pytest
import yaml

from tests.cli.runner import NODES
from zmqchat.cli.common import print_table, write_json
from zmqchat.cli.terminal import echo

TEXT = "a\x1b]0;title\x07\r\x7f\x85\x9b31m\\\u202e\u2066 退货"
CONTROL = re.compile("[\x07\r\x1b\x7f-\x9f\u202e\u2066]")


def test_text_tables_and_json(capsys):
    echo(f"{TEXT}\udc9b\n\tb")
    assert capsys.readouterr().out == (
        "a\\u001b]0;title\\u0007\\u000d\\u007f\\u0085\\u009b31m\\\\u202e\\u2066 退货\\udc9b\n\tb\n"
    )
    print_table(["name"], [[TEXT]])
    assert not CONTROL.search(capsys.readouterr().out)
    write_json([TEXT])
    out = capsys.readouterr().out
    assert not CONTROL.search(out)
    assert json.loads(out) == [TEXT]


def test_an_error_that_quotes_its_input(run):
    result = run("config", "check", "--config", "a\x9b31m.yaml")
    assert "a\\u009b31m.yaml" in result.err[0]


@pytest.mark.long
def test_exported_settings_keep_their_meaning(run):
    text = "Total: \u2067שלום\u2069 'a'\nb"
    Path("nodes.yaml").write_text(NODES)
    Path("a.yaml").write_text(yaml.safe_dump({"replies": [{"name": "a", "texts": {"en": text}}]}))
    assert run("settings", "import", "a.yaml").code == 0
    out = run("settings", "export").out
    assert "\u2067" not in out
    assert yaml.safe_load(out)["replies"][0]["texts"] == {"en": text}
