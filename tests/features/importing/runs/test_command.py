"""`zmqchat import`."""

import asyncio
import functools
import json
import signal

import pytest

from tests.features.importing.runs.inputs import (
    TOKEN,
    run_import,
    silent_server,
    start_import,
    write_tutorial,
)
from tests.store.stores import TempSqlite
from tests.support.help_desks.chatwoot import MockChatwoot
from tests.support.help_desks.intercom import MockIntercom
from tests.support.template_database import copy_template
from tests.web.teams import call
from tests.web.world import world
from zmqchat.cli.common import ERROR, INTERRUPTED, USAGE
from zmqchat.config import Auth, Config
from zmqchat.config.cards import CardId
from zmqchat.settings import editing
from zmqchat.settings.encryption import SecretCipher
from zmqchat.settings.merging import SettingsSources
from zmqchat.store.db import nodes
from zmqchat.store.db.transactions import open_database

TUTORIAL = ("tutorial", "sqlite:///old.db")


@pytest.fixture
def folder(tmp_path):
    """A folder with an empty installation."""
    copy_template(tmp_path / "zmqchat.db")
    return tmp_path


@pytest.mark.long
async def test_import_before_the_first_start(tmp_path):
    write_tutorial(tmp_path / "old.db")
    output = await asyncio.to_thread(run_import, tmp_path, *TUTORIAL, "--dry-run")
    assert "would create the new database" in output
    assert "created a new database" not in output
    assert {path.name for path in tmp_path.iterdir()} == {"old.db", "import.log"}
    assert "Would import:\n          1 customer\n" in output
    assert "2 messages, from 2019-05-01 to 2019-05-02\n" in output
    assert "between one customer and the team: 1\n" in output
    output = await asyncio.to_thread(run_import, tmp_path, *TUTORIAL, "--json")
    note, _, report = output.partition("\n")
    assert "created a new database" in note
    result = json.loads(report)
    assert (result["state"], result["added"]["messages"]) == ("done", 2)
    assert "Nothing new" in await asyncio.to_thread(run_import, tmp_path, *TUTORIAL)

    async with world(tmp_path, {"database": f"sqlite:///{tmp_path}/zmqchat.db"}, sites=[]) as here:
        assert (await call(here, "root", "/api/setup"))["isNew"]
        history = await call(here, "root", "/chatMsg/getHistoryChat/mei")
        assert [one["msg"] for one in history] == ["Hello", "Good day"]


@pytest.mark.parametrize(
    ("source", "mock"), [("chatwoot", MockChatwoot), ("intercom", MockIntercom)]
)
@pytest.mark.long
def test_a_service_with_a_token_file(folder, source, mock):
    with mock() as service:
        service.fill(customers=2)
        (folder / "token").write_text(f"{service.token}\r\n", encoding="utf-8-sig")
        args = (source, "--url", service.url, "--token-file", "token")
        assert "--allow-internal" in run_import(folder, *args, code=ERROR)
        assert " 2 customers\n" in run_import(folder, *args, "--allow-internal")


@pytest.mark.long
def test_a_site_must_exist_and_the_preview_counts_its_users(tmp_path):
    with MockChatwoot() as service:
        service.user_ids = {1: "41", 2: "42", 3: "42"}
        service.fill(customers=3)
        args = ("chatwoot", "--url", service.url, "--allow-internal", "--site")
        run = functools.partial(run_import, tmp_path, *args, ZMQCHAT_IMPORT_TOKEN=service.token)
        assert "there is no site 'shop'" in run("shop", code=USAGE)
        assert not (tmp_path / "zmqchat.db").exists()
        copy_template(tmp_path / "zmqchat.db")
        config = Config(nodes=[], database=f"sqlite:///{tmp_path}/zmqchat.db", auth=Auth())
        with open_database(config.database) as transactions:  # as on the settings page
            cipher = SecretCipher(nodes.cluster_secret(transactions))
            editor = editing.Editor(SettingsSources(config, {}, cipher))
            editing.change(transactions, editor, CardId("site", "shop"), {"look.name": "Tents"}, {})
        assert "expected one of shop" in run("shpo", code=USAGE)
        output = run("shop", "--dry-run")
        forgotten = run_import(tmp_path, *args[:-1], "--dry-run", **run.keywords)
    assert " 2 site users, with the history in their own chat\n" in output
    assert " 1 site user, with a linked history that only agents see\n" in output
    assert "without --site" not in output
    assert "contacts with a user id, who will never see" in forgotten


def test_bad_input_is_one_line_that_names_the_file(folder):
    (folder / "old.zip").write_text("not an archive")
    (line,) = run_import(folder, "archive", "old.zip", code=ERROR).splitlines()
    assert line.startswith("zmqchat: old.zip: ")


@pytest.mark.parametrize(
    ("args", "cause"),
    [
        (("archive", "missing.zip"), "does not exist"),
        (("mbox",), "Missing argument"),
        (("tutorial", ""), "it is empty"),
        ((*TUTORIAL, "--table", "x" * 256), "table"),
        (("chatwoot", "--url", "invalid"), "ZMQCHAT_IMPORT_TOKEN"),
        ((*TUTORIAL, "--site", "shop"), "site: expected only for the source chatwoot or intercom"),
        (("intercom", "--site", ""), "--site: it is empty"),
    ],
)
def test_a_usage_error_creates_no_database(run, tmp_path, args, cause):
    result = run("import", *args)
    assert (result.code, len(result.err)) == (USAGE, 1)
    assert cause in result.err[0]
    assert not list(tmp_path.iterdir())


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
def test_a_signal_stops_a_blocked_run(tmp_path, number):
    db = TempSqlite(tmp_path)
    copy_template(db.path)
    with silent_server() as (listener, url):
        args = ("chatwoot", "--url", url, "--allow-internal")
        with (
            start_import(tmp_path, *args, db=db, ZMQCHAT_IMPORT_TOKEN=TOKEN) as command,
            listener.accept()[0],
        ):
            command.send(number)
            assert command.wait() == INTERRUPTED
    assert command.output == "zmqchat: the import was stopped\n"
    assert db.run("SELECT state FROM import_run") == [("stopped",)]
