"""An import beside a running node."""

import time

import pytest

from tests.features.importing.afterwards.old_tool import (
    DAY_MS,
    MAY_2015_MS,
    MINUTE_MS,
    history,
    move_in,
)
from tests.features.persons.customers import PAULA, Customers
from tests.features.privacy.copies import run_retention
from tests.outbound.mailing import AFTER_MS, answers, mail_settings, mailer
from tests.outbound.smtp_server import SmtpServer, text_of
from tests.store.stores import change_rules, draft, store_draft
from tests.support.accounts import ask, connected, data_of, error_of
from tests.web.one_node import one_node
from tests.web.teams import call, configure, request
from tests.web.world import world
from zmqchat.config import Retention
from zmqchat.features.search import customers
from zmqchat.features.search.service import Search
from zmqchat.protocol.client_events import Key
from zmqchat.protocol.webhooks import EventKind
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_state import Author
from zmqchat.store.db.events import Receiver
from zmqchat.store.outbound import backlog

pytestmark = pytest.mark.cluster


async def read_pages(here, path):
    """Return the conversation of each item, reading one per page."""
    found, cursor = [], ""
    while page := await call(here, "anna", f"{path}limit=1{cursor}"):
        found.append(page[0]["conversation"])
        cursor = f"&before={page[0]['cursor']}"
    return found


async def test_old_history_is_found_counted_and_expires(tmp_path, db):
    async with world(tmp_path, {"database": db.url}) as here:
        store, search = here.node.services.store, here.node.services.component(Search)
        await store_draft(store, draft("new", "My teapot leaks"))
        await store.write(cases.add_note, "new", Author("anna", "Anna"), "Refund it", None)
        await search.index_batch()
        days = {"zoe": 0, "yan": 2000, "xia": -6000, "wim": 1}
        texts = ("A teapot?", "Sold out")
        await store.write(
            move_in,
            *(
                history(name, MAY_2015_MS + day * DAY_MS, *texts, note="Refunded", done=True)
                for name, day in days.items()
            ),
        )
        newest_first = ["new", "yan", "wim", "zoe", "xia"]
        assert await read_pages(here, "/api/search?q=teapot&") == newest_first
        assert await read_pages(here, "/api/conversations?") == newest_first
        notes, _ = await search.notes("refund", 9)
        assert [note.conversation for note in notes] == newest_first
        await search.index_batch()
        assert [one.user for one in await store.read(customers.find, "early")] == newest_first[1:]

        period = "from=2015-05-01&to=2015-05-31"
        total = (await call(here, "root", f"/api/numbers?{period}"))["total"]
        assert (total["conversations"], total["medianMs"]) == (2, MINUTE_MS)
        groups = await call(here, "root", f"/api/numbers/groups?by=agent&{period}")
        assert [group["key"] for group in groups] == ["olga"]

        await configure(here, "retention/-", conversations_days=30)
        await run_retention(store, Retention(conversations_days=30))
        assert await read_pages(here, "/api/search?q=teapot&") == ["new"]
        assert await read_pages(here, "/api/conversations?") == ["new"]


async def test_desks_get_one_event_and_receivers_none(tmp_path):
    async with world(tmp_path) as here:
        store, chat = here.node.services.store, here.node.services.chat
        change_rules(store, receivers=[Receiver("hook", frozenset(EventKind))])
        desk = await connected(here.url, here["anna"])
        await chat.imports.check()
        await store.write(move_in, *(history(f"c{n}", MAY_2015_MS, "Hello?") for n in range(20)))
        assert await store.read(backlog.read_queues) == []
        for _ in range(2):
            await chat.imports.check()
        await store_draft(store, draft("c1", "Still there?"))
        chat.recovery.recheck.run_soon()
        await desk.wait_for(Key.MESSAGE, 1)
        assert [event["data"]["msg"] for event in desk.of(Key.MESSAGE)] == ["Still there?"]
        assert [event["data"] for event in desk.of(Key.HIDDEN)] == [{"conversation": None}]


async def test_only_new_answers_are_mailed(tmp_path, monkeypatch):
    recent_ms = int(time.time() * 1000) - 20 * MINUTE_MS
    unread = history("zoe", recent_ms, "When?", "Old answer", email=PAULA, customer_read_seq=1)
    with SmtpServer(tmp_path) as server:
        monkeypatch.setenv("SSL_CERT_FILE", str(server.certificate))
        async with one_node(tmp_path) as node:
            store, post = node.services.store, mailer(node, [AFTER_MS], mail_settings(server))
            await store.write(move_in, unread)
            await post.on_address_changed("zoe", "", PAULA)
            await post.send_now("zoe", again=True)
            assert await store.read(backlog.read_queues) == []
            await post.send(await answers(node, 0, text="New answer"))
            (mail,) = server.mails
            assert "New answer" in text_of(mail)
            assert "Old answer" not in text_of(mail)
            assert (await store.read(post.read_outlook, "zoe")).imported
            await store_draft(store, draft("zoe", "Thanks"))
            assert not (await store.read(post.read_outlook, "zoe")).imported


async def test_the_history_is_offered_when_its_address_writes_again(tmp_path):
    async with one_node(tmp_path) as node:
        shop = Customers(node.services.store, node.services.component(Search))
        await shop.store.write(move_in, history("zoe", MAY_2015_MS, "Hello?", email=PAULA))
        chat = await shop.visitor("u1")
        await shop.verify_by_site(chat)
        assert await shop.related(chat) == (set(), {"zoe"})
        assert await shop.related(await shop.sender()) == (set(), {"zoe", chat})


async def test_an_imported_agent_is_invited_once_and_on_purpose(tmp_path):
    path, olga = "/api/team/accounts", {"user": "olga", "displayName": "Olga B", "imported": True}
    async with world(tmp_path) as here:
        await here.node.services.store.write(move_in, history("zoe", MAY_2015_MS, "Hi", "Hello"))
        await call(here, "root", f"{path}/anna", {"disabled": True})
        assert [one["user"] for one in await call(here, "root", path) if one["imported"]] == [
            "olga"
        ]
        for change in ({"imported": False}, {"user": "anna"}, {"user": "zoe"}, {"user": "root"}):
            assert error_of(await request(here, "root", path, olga | change))[1] == "name_in_use"
        link = (await call(here, "root", path, olga | {"role": "admin"}))["link"]
        account = data_of(await ask(f"{here.url}/api/sign-in", body={"link": link}))
        assert (account["user"], account["displayName"], account["role"]) == (
            "olga",
            "Olga B",
            "admin",
        )
        assert error_of(await request(here, "root", path, olga))[1] == "name_in_use"
