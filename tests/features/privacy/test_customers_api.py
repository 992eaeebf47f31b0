"""Admins export and erase customers through a node."""

import json
import threading
from pathlib import Path

import pytest

from tests.support.accounts import ask, connected, data_of, error_of
from tests.web.api.posting import post
from tests.web.world import noted, world
from zmqchat.errors import StartError
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import customer_requests, privacy
from zmqchat.protocol.client_events import Key
from zmqchat.store.db.transactions import open_database

pytestmark = pytest.mark.cluster

CONFIRM = {"confirm": "erase"}
ALONE = {"proven": [], "unproven": [], "addresses": [], "userProblem": None}


def is_in_files(folder, text):
    return any(text in file.read_bytes() for file in folder.glob("chat.db*"))


async def erase(url, admin):
    while not data_of(await post(url, admin, CONFIRM))["done"]:
        pass


async def test_export_then_erasure(tmp_path: Path, monkeypatch) -> None:
    monkeypatch.setattr(customer_requests, "CHUNK_BYTES", 1)
    async with world(tmp_path) as here:
        ann, root = here["ann"], here["root"]
        url, desk = (
            f"{here.url}/api/customers/{ann.user}",
            here.node.services.config.support.account,
        )
        client = await connected(here.url, ann)
        message = {"sender": ann.user, "receiver": desk, "msg": "my secret", "clientId": "c1"}
        await client.send({"key": Key.MESSAGE, "data": message})
        await client.wait_for(Key.ACK, 1)
        data_of(await post(url, here["anna"], {"edit": True, "email": "ann@example.com"}))

        body = (await ask(f"{url}/export", root)).body
        assert b"my secret" in body
        with open_database(here.database) as transactions:
            expected = list(privacy.export(transactions, DATA, ann.user))
        records = [json.loads(line) for line in body.splitlines()]
        logs = {"audit", "read log entry"}  # each export adds entries
        assert [r for r in records if r["kind"] not in logs] == [
            r for r in expected if r["kind"] not in logs
        ]
        size = {"messages": 1, "files": 0, "conversations": 1}
        assert data_of(await ask(f"{url}/erasure", root)) == size | ALONE

        assert is_in_files(tmp_path, b"my secret")
        for _ in range(2):
            await erase(f"{url}/erasure", root)
        assert not is_in_files(tmp_path, b"my secret")
        await here.node.jobs.run("check for revoked sessions")
        await client.ended()
        entries = await noted(here)
        assert [entry.actor for entry in entries["export"]] == ["operator", "root"]
        assert [entry.actor for entry in entries["erase"]] == ["root"]
        with open_database(here.database) as transactions:
            assert not any(privacy.count_remaining(transactions, ann.user).values())
        assert error_of(await ask(f"{url}/export", root))[1] == "erased"


async def test_only_admins_and_only_customers(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        desk = here.node.services.config.support.account
        cases = [("root", name, "forbidden") for name in ("anna", "root", "faq", desk)]
        cases += [("anna", here["ann"].user, "forbidden"), ("root", "unknown", "not_found")]
        for caller, name, error in cases:
            url = f"{here.url}/api/customers/{name}"
            assert error_of(await ask(f"{url}/export", here[caller]))[1] == error
            with pytest.raises(AssertionError, match=error):
                await erase(f"{url}/erasure", here[caller])
        unconfirmed = await post(f"{here.url}/api/customers/carl/erasure", here["root"], {})
        assert error_of(unconfirmed)[1] == "bad_json"
        assert not {"export", "erase"} & (await noted(here)).keys()


async def test_long_erasure_continues_and_reports_a_failure(tmp_path: Path, monkeypatch) -> None:
    proceed, calls, real_erase = threading.Event(), [], privacy.erase

    def slow_erase(*args, **kwargs):
        calls.append(args)
        proceed.wait()
        if len(calls) == 1:
            raise StartError("the database is gone")
        return real_erase(*args, **kwargs)

    monkeypatch.setattr(privacy, "erase", slow_erase)
    monkeypatch.setattr(customer_requests, "ERASURE_WAIT_S", 0.05)
    async with world(tmp_path) as here:
        url, root = f"{here.url}/api/customers/{here['ann'].user}/erasure", here["root"]
        try:
            for _ in range(2):
                assert data_of(await post(url, root, CONFIRM)) == {"done": False} | ALONE
            data_of(
                await post(
                    f"{here.url}/api/customers/carl", root, {"edit": True, "displayName": "Carl"}
                )
            )
        finally:
            proceed.set()
        with pytest.raises(AssertionError, match="unavailable"):
            await erase(url, root)
        await erase(url, root)
        assert len(calls) == 2
