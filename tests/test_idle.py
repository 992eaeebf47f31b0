"""What an idle node costs, and that its polls still find what no event announces."""

import asyncio
import contextlib
import json
import sqlite3

import pytest

from tests.store.stores import draft
from tests.support.accounts import connected
from tests.support.client import eventually
from tests.support.hurried_time import HurriedTime
from tests.support.mail_servers.shop import MailShop, shop_settings
from tests.support.ports import free_ports
from tests.support.template_database import copy_template
from tests.tools.bench.cluster.sqlite_statements import counting_connect
from zmqchat import node
from zmqchat.config.loading import load
from zmqchat.store.accounts import accounts
from zmqchat.store.db import key_values, nodes
from zmqchat.store.messages import scheduled

SETTLE_S = 70  # longer than any poll looks back


@pytest.fixture
def clock(monkeypatch):
    return HurriedTime(monkeypatch)


@pytest.fixture(autouse=True)
def loop_factory(clock):
    return lambda: asyncio.SelectorEventLoop(clock)


@contextlib.asynccontextmanager
async def idle_node(folder, clock):
    """A node with its timers, an open desk, and a mailbox whose servers are down."""
    copy_template(folder / "chat.db")
    (folder / "password").write_text("secret")
    (port,) = free_ports(1)
    mailbox = {"id": "support", "address": "support@shop.example"}
    mailbox |= dict.fromkeys(("imap_server", "smtp_server"), f"127.0.0.1:{port}")
    keys = shop_settings(None) | {
        "nodes": [{"name": "n1", "http": "127.0.0.1:0"}],
        "database": f"sqlite:///{folder}/chat.db",
        "mailboxes": [mailbox | {"password_file": str(folder / "password")}],
    }
    (folder / "nodes.yaml").write_text(json.dumps(keys))
    config = load(folder / "nodes.yaml")
    async with node.running(config, config.nodes[0]) as running:
        await running.join()
        shop = MailShop(lambda: [running.record.url])
        await shop.sign_in(config.database)
        desk = await connected(running.record.url, shop.agent)
        await clock.skip(SETTLE_S)
        yield running.services
        await desk.close()


async def test_an_idle_node_runs_at_most_ten_statements_per_second(tmp_path, monkeypatch, clock):
    statements = []
    monkeypatch.setattr(sqlite3, "connect", counting_connect(statements.append))
    async with idle_node(tmp_path, clock) as services:
        statements.clear()
        await clock.skip(120)
        assert services.chat.hub.agents
        assert any("mailbox" in sender.label for sender in services.outbound.senders)
        assert 2 <= len(statements) / 120 <= 10


async def test_an_idle_node_finds_changes_that_nothing_announces(tmp_path, clock):
    async with idle_node(tmp_path, clock) as services:
        store = services.store

        async def count(rows):
            sql = f"SELECT count(*) FROM {rows}"
            return await store.read(lambda database: database.execute_sql(sql).fetchone()[0])

        words = await count("user_word")
        await store.write(accounts.save_customer, "zoe", "Zoe Example")
        await clock.skip(1.1)
        assert await count("user_word") > words

        await clock.skip(SETTLE_S)
        due_at = await store.time_ms() + 3000
        message = draft("zoe", "later", client_id="c1")
        await store.write(scheduled.add, message, due_at, is_held=False, node=9, max_scheduled=1)
        await clock.skip(4)
        assert not await count("scheduled_message WHERE node = 9"), "taken over within a second"
        await eventually(lambda: count("message"), 1)
        await clock.skip(2.1)
        assert await count("search_text") == 1

        await store.write(nodes.register, "n2", http="127.0.0.1:1", url="http://n2", mesh="")
        await clock.skip(1.1)
        assert len(services.cluster.peers.running) == 1


async def test_an_idle_node_indexes_the_fields_of_an_import(tmp_path, clock):
    async with idle_node(tmp_path, clock) as services:
        store = services.store
        await store.write(
            lambda writing: key_values.set_default(writing.database, key_values.IMPORTED_AT, "1")
        )
        await clock.skip(1.1)
        assert (await store.read(key_values.get, key_values.FIELDS_BACKFILL)).startswith("1/")
