"""Imports through REST, with real child processes."""

import asyncio
import functools
import json
import os
import signal
import time
from pathlib import Path

import pytest
from tornado.httpclient import AsyncHTTPClient

from tests.features.importing.runs.inputs import TOKEN, silent_server, start_import, write_tutorial
from tests.features.privacy.copies import places
from tests.store.stores import TempSqlite
from tests.support.accounts import ask, bearer, data_of, error_of
from tests.support.help_desks.chatwoot import MockChatwoot
from tests.support.help_desks.intercom import MockIntercom
from tests.support.linux import require_linux
from tests.support.processes import PATIENCE_S
from tests.web.one_node import GENEROUS
from tests.web.teams import call, request
from tests.web.world import vouched, world
from zmqchat.cli.common import INTERRUPTED
from zmqchat.features.importing.runs import launcher, state
from zmqchat.features.importing.runs.uploads import PIECE_BYTES

API = "/api/import"
SETTINGS = {"limits": GENEROUS}


async def upload(here, name, data):
    file = await call(here, "root", f"{API}/uploads", {"name": name, "size": len(data)})
    for offset in range(0, len(data), PIECE_BYTES):
        response = await AsyncHTTPClient().fetch(
            f"{here.url}{API}/uploads/{file['id']}?offset={offset}",
            method="POST",
            body=data[offset : offset + PIECE_BYTES],
            headers=here["root"].headers | {"X-XSRF-Token": here["root"].xsrf},
        )
    assert data_of(response)["received"] == len(data)
    return file["id"]


async def status_when(here, condition):
    async with asyncio.timeout(PATIENCE_S):
        while True:
            if condition(status := await call(here, "root", API)):
                return status
            await asyncio.sleep(0.1)


async def ended(here):
    return (await status_when(here, lambda now: now["run"]["state"] not in state.ACTIVE))["run"]


async def run_through(here, **body):
    await call(here, "root", API, body)
    return await ended(here)


@pytest.mark.long
async def test_an_upload_serves_the_dry_run_and_the_import(tmp_path):
    db, data = TempSqlite(tmp_path), write_tutorial(tmp_path / "old.db").read_bytes()
    async with world(tmp_path, SETTINGS) as here:
        file = await upload(here, "old chat?.db", data)
        run = await run_through(here, source="tutorial", uploads=[file], dryRun=True)
        assert (run["error"], run["report"]["added"]["messages"]) == (None, 2)
        assert not db.run("SELECT id FROM message")

        run = await run_through(here, **run["request"] | {"dryRun": False})
        assert (run["state"], len(db.run("SELECT id FROM message"))) == ("done", 2)
        await status_when(here, lambda status: not status["uploads"])
    assert db.run("SELECT actor, detail FROM audit WHERE action LIKE 'import%' ORDER BY id") == [
        ("root", "tutorial, dry run"),
        ("root", "tutorial"),
        ("root", "tutorial, done, messages: 2"),
    ]


@pytest.mark.long
@pytest.mark.parametrize(
    ("source", "mock"), [("chatwoot", MockChatwoot), ("intercom", MockIntercom)]
)
async def test_a_service_is_imported_without_storing_its_token(tmp_path, monkeypatch, source, mock):
    db = TempSqlite(tmp_path)
    with mock() as service:
        service.fill(customers=2)
        # No request can reach a local mock, so this node gets the command's access.
        access = functools.partial(launcher.SourceAccess, url=service.url, allow_internal=True)
        monkeypatch.setattr(launcher, "SourceAccess", access)
        address = {"url": service.url} if source == "chatwoot" else {}
        async with world(tmp_path, SETTINGS) as here:
            run = await run_through(here, source=source, token=service.token, **address)
    assert (run["state"], run["error"]) == ("done", None)
    added = run["report"]["added"]
    assert (added["customers"], added["files"], added["notes"]) == (2, 2, 2)
    assert len(db.run("SELECT id FROM message")) == added["messages"] == 5
    assert not places(db, service.token)


@pytest.mark.long
async def test_a_user_who_signs_in_reads_her_imported_history(tmp_path, monkeypatch):
    access = functools.partial(launcher.SourceAccess, allow_internal=True)
    monkeypatch.setattr(launcher, "SourceAccess", access)
    with MockChatwoot() as service:
        service.user_ids = {1: "41", 2: "42"}
        service.fill(customers=2)
        body = {"source": "chatwoot", "url": service.url, "token": service.token}
        async with world(tmp_path, SETTINGS) as here:
            for refused, cause in (
                (body | {"site": "shpo"}, "no site 'shpo'; expected one of shop"),
                ({"source": "archive", "site": "shop"}, "only for the source chatwoot or intercom"),
            ):
                answer = json.loads((await request(here, "root", API, refused)).body)
                assert (answer["field"], cause in answer["msg"]) == ("site", True), answer
            assert not service.requests
            run = await run_through(here, **body, site="shop")
            assert (run["request"]["site"], run["report"]["added"]["siteUsers"]) == ("shop", 2)
            token = vouched(sub=42, exp=int(time.time()) + 120)
            granted = data_of(await ask(f"{here.url}/api/identity", body=token))
            here.everybody["user"] = bearer("shop:42", granted["token"])
            history = await call(here, "user", "/chatMsg/getHistoryChat/shop:42")
    assert [one["msg"] for one in history] == ["Where is order 2?", "It ships today."]
    ((summary,),) = TempSqlite(tmp_path).run("SELECT summary FROM import_run")
    stored = json.loads(summary)
    stored["site"] = stored["request"].pop("site")  # as earlier releases stored it
    assert state._decode(json.dumps(stored)) == state._decode(summary)


@pytest.mark.long
async def test_a_bad_file_fails_and_is_cleared(tmp_path):
    async with world(tmp_path, SETTINGS) as here:
        file = await upload(here, "old.zip", bytes(PIECE_BYTES + 1))
        run = await run_through(here, source="archive", uploads=[file])
        assert (run["state"], run["error"].partition(":")[0]) == ("failed", "old.zip")
        await call(here, "root", f"{API}/clear", {})
        assert (await call(here, "root", API))["run"] is None
        assert not list(tmp_path.rglob("old.zip"))


@pytest.mark.long
async def test_a_browser_reaches_neither_local_files_nor_internal_hosts(tmp_path):
    local = str(write_tutorial(tmp_path / "old.db"))
    with silent_server() as (listener, url):
        chatwoot = {"source": "chatwoot", "url": url.replace("http", "https"), "token": TOKEN}
        async with world(tmp_path, SETTINGS) as here:
            for body, code in (
                ({"source": "archive"}, "bad_argument"),
                ({"source": "mbox"}, "bad_argument"),
                ({"source": "mbox", "paths": [local]}, "bad_json"),
                ({"source": "tutorial", "uploads": [local]}, "not_found"),
                ({"source": "tutorial", "url": f"sqlite:///{local}"}, "bad_argument"),
                (chatwoot | {"allowInternal": True}, "bad_json"),
                (chatwoot | {"token": "a\r\nb"}, "bad_argument"),
                (chatwoot | {"url": url.replace("//", "//me:secret@")}, "bad_argument"),
            ):
                assert error_of(await request(here, "root", API, body))[1] == code, body
            assert "public" in (await run_through(here, **chatwoot))["error"]
        listener.setblocking(False)
        with pytest.raises(BlockingIOError):
            listener.accept()


@pytest.mark.long
async def test_the_page_follows_and_stops_a_blocked_command(tmp_path):
    options = {"db": TempSqlite(tmp_path), "ZMQCHAT_IMPORT_TOKEN": TOKEN}
    async with world(tmp_path, SETTINGS) as here:
        with (
            silent_server() as (listener, url),
            start_import(
                tmp_path, "chatwoot", "--url", url, "--allow-internal", **options
            ) as command,
            (await asyncio.to_thread(listener.accept))[0],
        ):
            run = (await call(here, "root", API))["run"]
            assert (run["state"], run["node"]) == ("running", "")
            second = await request(here, "root", API, run["request"] | {"token": TOKEN})
            assert error_of(second) == (409, "setting_conflict")
            assert (await call(here, "root", f"{API}/stop", {}))["state"] == "stopping"
            assert (await ended(here))["state"] == "stopped"
            assert await asyncio.to_thread(command.wait) == INTERRUPTED


@pytest.mark.long
@pytest.mark.parametrize("is_killed", [True, False])
async def test_a_killed_child_or_a_stopped_node_interrupts_the_run(
    tmp_path, monkeypatch, is_killed
):
    access = functools.partial(launcher.SourceAccess, allow_internal=True)  # to pause the child
    monkeypatch.setattr(launcher, "SourceAccess", access)
    db = TempSqlite(tmp_path)
    with silent_server() as (listener, url):
        async with world(tmp_path, SETTINGS) as here:
            await upload(here, "unused.zip", b"x")
            await call(here, "root", API, {"source": "chatwoot", "url": url, "token": TOKEN})
            connection, _ = await asyncio.to_thread(listener.accept)
            pid = int(db.run("SELECT process FROM import_run")[0][0].split()[0])
            assert pid != os.getpid()
            if is_killed:
                os.kill(pid, signal.SIGKILL)
                assert (await ended(here))["state"] == "interrupted"
        connection.close()
    assert db.run("SELECT state FROM import_run") == [("interrupted",)]
    with pytest.raises(ProcessLookupError):
        os.kill(pid, 0)
    assert not places(db, TOKEN)
    assert not list(tmp_path.rglob("unused.zip"))


@pytest.mark.long
async def test_the_child_gets_only_the_passwords_that_it_needs(tmp_path, monkeypatch):
    require_linux()
    needed = {"ZMQCHAT_DB_PASSWORD", "ZMQCHAT_PROXY_PASSWORD"}
    names = {*needed, "ZMQCHAT_SECRET", "ZMQCHAT_MESH_KEYS", "BACKUP_TOKEN"}
    access = functools.partial(launcher.SourceAccess, allow_internal=True)  # to pause the child
    monkeypatch.setattr(launcher, "SourceAccess", access)
    with silent_server() as (listener, url):
        async with world(tmp_path, SETTINGS) as here:
            for name in names:
                monkeypatch.setenv(name, "x")
            await call(here, "root", API, {"source": "chatwoot", "url": url, "token": TOKEN})
            connection, _ = await asyncio.to_thread(listener.accept)
            pid = TempSqlite(tmp_path).run("SELECT process FROM import_run")[0][0].split()[0]
            environment = await asyncio.to_thread(Path(f"/proc/{pid}/environ").read_bytes)
        connection.close()
    assert {name for name in names if f"{name}=".encode() in environment} == needed
