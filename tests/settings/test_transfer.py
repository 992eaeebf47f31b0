"""`zmqchat settings export` and `import`."""

from pathlib import Path

import pytest
import yaml

from tests.cli import test_commands
from zmqchat.cli.common import SUCCESS, USAGE

run = test_commands.run

SETTINGS = """\
auth:
  sites:
    - {name: shop, look: {colour: "#2f6b3a", greeting: {zh: 你好 👋, "no": Hei}}}
    - {name: blog, contact: {ask: "off"}}
    - {name: empty}
support: {hours: {mon: "9:00-17:00", closed: ["2026-12-25"]}}
webhooks: [{url: "https://crm.invalid/hook", events: [done]}]
retention: {files_days: 30}
"""


def import_text(run, text):
    Path("settings.yaml").write_text(text, encoding="utf-8")
    return run("settings", "import", "settings.yaml")


def exported(run):
    return yaml.safe_load(run("settings", "export").out)


def test_round_trip_is_lossless_and_repeatable(run):
    run("init")
    assert set(yaml.safe_load(Path("nodes.yaml").read_text())) == {"nodes", "database"}
    assert import_text(run, SETTINGS).code == SUCCESS
    assert import_text(run, run("settings", "export").out).code == SUCCESS
    assert exported(run) == yaml.safe_load(SETTINGS)


def test_values_in_the_configuration_file_are_skipped(run):
    Path("nodes.yaml").write_text(test_commands.NODES + "retention: {files_days: 7}")
    result = import_text(run, "retention: {files_days: 30, audit_days: 90}")
    assert result.err == ["skipped retention: files_days: is set in nodes.yaml"]
    assert exported(run) == {"retention": {"audit_days": 90}}


@pytest.mark.parametrize(
    "invalid", ["limits: {}", "mail: 3", "auth: {sites: [{}]}", "auth: {identity: required}"]
)
def test_invalid_import_stores_nothing(run, invalid):
    run("init")
    result = import_text(run, f"retention: {{files_days: 30}}\n{invalid}")
    assert (result.code, len(result.err)) == (USAGE, 1)
    assert exported(run) == {}
