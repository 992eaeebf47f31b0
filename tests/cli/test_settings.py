"""`zmqchat settings export` and `import`."""

import contextlib
import sqlite3
from pathlib import Path

import pytest
import yaml

from tests.cli.runner import NODES
from zmqchat.cli.common import SUCCESS, USAGE
from zmqchat.settings.editing import MAX_LIST_CARDS

pytestmark = pytest.mark.long

SETTINGS = """\
auth:
  sites:
    - {name: shop, look: {colour: "#2f6b3a", greeting: {zh: 你好 👋, "no": Hei}}}
    - {name: blog, contact: {ask: "off"}}
    - {name: empty}
support: {hours: {mon: "9:00-17:00", closed: ["2026-12-25"]}}
webhooks: [{url: "https://crm.invalid/hook", events: [done]}]
retention: {files_days: 30}
teams: [{id: sales, name: Sales, pages: [/pricing]}]
routing: {default_team: sales, visibility: teams}
"""


def import_text(run, text, *options):
    Path("settings.yaml").write_text(text, encoding="utf-8")
    return run("settings", "import", "settings.yaml", *options)


def exported(run):
    return yaml.safe_load(run("settings", "export").out)


def test_round_trip_is_lossless_and_repeatable(run):
    run("init")
    assert set(yaml.safe_load(Path("nodes.yaml").read_text())) == {"nodes", "database"}
    assert import_text(run, SETTINGS).code == SUCCESS
    assert import_text(run, run("settings", "export").out).code == SUCCESS
    assert exported(run) == yaml.safe_load(SETTINGS)


def test_values_in_the_configuration_file_are_skipped(run):
    Path("nodes.yaml").write_text(NODES + "retention: {files_days: 7}")
    run("db", "migrate")
    result = import_text(run, "retention: {files_days: 30, audit_days: 90}")
    assert result.err == ["skipped retention: files_days: is set in nodes.yaml"]
    assert exported(run) == {"retention": {"audit_days": 90}}


@pytest.mark.parametrize(
    "invalid",
    [
        "limits: {}",
        "mail: 3",
        "auth: {sites: [{}]}",
        "auth: {identity: required}",
        "mail:\n  colour: #2f6b3a",
        "mail: {after_s: soon}",
        "auth: {sites: [{name: shop}, {name: shop}]}",
        "webhooks: [{url: crm.invalid/a}, {url: 'https://crm.invalid/a'}]",
    ],
)
def test_invalid_import_stores_nothing(run, invalid):
    run("init")
    import_text(run, "{}")  # creates the database
    result = import_text(run, f"retention: {{files_days: 30}}\n{invalid}")
    assert (result.code, len(result.err)) == (USAGE, 1)
    assert exported(run) == {}


def test_logo_uploaded_to_another_cluster_does_not_replace_the_current_one(run):
    run("init")
    site = "auth: {sites: [{name: shop, look: {logo: '%s'}}]}"
    import_text(run, site % "https://shop.example/logo.png")
    before = exported(run)
    result = import_text(run, site % f"/api/pictures/{'a' * 32}")
    assert exported(run) == before
    assert result.err == ["skipped site/shop: look.logo: the picture is not in this database"]


def test_retention_that_deletes_data_needs_confirmation(run):
    run("init")
    import_text(run, "mail: {name: Tents}")
    with contextlib.closing(sqlite3.connect("zmqchat.db", isolation_level=None)) as database:
        database.execute("UPDATE audit SET at = 1")
    text = "retention: {audit_days: 30}"
    result = import_text(run, text)
    assert "retention" not in exported(run)
    assert result.code == USAGE
    assert "will delete 1 audit entry" in result.out
    assert import_text(run, text, "--yes").code == SUCCESS
    assert import_text(run, text).code == SUCCESS  # the period has not changed


def test_import_converts_values_and_reads_numbers_as_decimal(run):
    run("init")
    run("db", "migrate")
    text = """\
teams: [{id: norge, name: 1814, languages: [no]}]
support: {hours: {closed: [12-31..01-01]}}
retention: {files_days: 030}
routing: {reaction_s: 1:30}
"""
    (error,) = import_text(run, text).err
    assert error.endswith("reaction_s: expected a whole number from 1 to 86,400, got 1:30")
    assert exported(run) == {}
    assert import_text(run, text.replace("1:30", "90")).err == []
    assert exported(run) == {
        "teams": [{"id": "norge", "name": "1814", "languages": ["no"]}],
        "support": {"hours": {"closed": ["12-31", "01-01"]}},
        "retention": {"files_days": 30},
        "routing": {"reaction_s": 90},
    }


def test_import_of_too_many_cards_stores_nothing(run):
    run("init")
    run("db", "migrate")
    sites = [{"name": f"site{number}"} for number in range(MAX_LIST_CARDS + 1)]
    (error,) = import_text(run, yaml.safe_dump({"auth": {"sites": sites}})).err
    assert error.endswith(f"the limit is {MAX_LIST_CARDS}")
    assert exported(run) == {}
    assert import_text(run, yaml.safe_dump({"auth": {"sites": sites[1:]}})).code == SUCCESS
