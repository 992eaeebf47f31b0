"""The delivery states of e-mailed answers, and their effects on the case."""

import asyncio
import contextlib
import time

import pytest

from tests.outbound.mailing import AFTER_MS, answers, mail_settings, mailer, read_backlog
from tests.outbound.smtp_server import PASSWORD, SmtpServer, text_of
from tests.store.stores import draft, mark, store_draft
from tests.support.accounts import ask, connected, data_of, error_of
from tests.support.client import until
from tests.web.one_node import one_node
from tests.web.world import world
from zmqchat.errors import StoreUnavailable
from zmqchat.outbound import gate
from zmqchat.outbound.mail import smtp
from zmqchat.outbound.results import Verdict
from zmqchat.protocol.client_events import Key
from zmqchat.protocol.delivery import DeliveryState
from zmqchat.store.cases import case_entries, cases
from zmqchat.store.cases.case_events import Close
from zmqchat.store.cases.case_state import Author
from zmqchat.store.db.records import Side
from zmqchat.store.messages import (
    conversation_lists,
    customer_profile,
    delivery_states,
    edits,
    forgetting,
)
from zmqchat.store.outbound import answer_mails, event_queue

pytestmark = pytest.mark.long

NO_SUCH_USER = "550 5.1.1 no such user"


@pytest.fixture
def server(tmp_path, monkeypatch):
    monkeypatch.setattr(gate, "MAX_PAUSE_S", 0.001)
    with SmtpServer(tmp_path) as server:
        monkeypatch.setenv("SSL_CERT_FILE", str(server.certificate))
        yield server


@contextlib.asynccontextmanager
async def mailing(folder, server):
    async with one_node(folder) as node:
        yield node, mailer(node, [AFTER_MS], mail_settings(server))


async def answered(node, customer="zoe"):
    """Store a question, an address and an answer; return the backlog."""
    store = node.services.store
    await store_draft(store, draft(customer, "Where is it?"))
    await store.write(customer_profile.update, customer, {"email": f"{customer}@example.com"})
    return await answers(node, 0, customer=customer)


async def states(node):
    reports = await node.services.store.read(delivery_states.list_reports, "zoe")
    return [(report.state, report.reason, report.attempts) for report in reports]


async def is_waiting(node):
    return (await node.services.store.read(case_entries.read_case, "zoe")).waiting_since is not None


async def listed_failure(node):
    heads = await node.services.store.read(conversation_lists.list_heads, before=None, limit=9)
    return next(head.failure for head in heads if head.conversation == "zoe")


async def test_each_text_is_sent_once(tmp_path, server):
    async with mailing(tmp_path, server) as (node, post):
        backlog = await answered(node)
        assert (await node.services.store.read(post.read_outlook, "zoe")).queued == [2]
        assert await states(node) == []
        assert (await post.send(backlog)).verdict is Verdict.SENT
        assert (await post.send(backlog)).verdict is Verdict.SKIPPED  # as after a crash
        assert await states(node) == [("sent", None, 1)]
        assert (await node.services.store.read(post.read_outlook, "zoe")).queued == []

        await node.services.store.write(edits.change, "zoe", 2, "anna", "Tomorrow")
        assert (await post.send(await read_backlog(node))).verdict is Verdict.SENT
        assert await states(node) == [("sent", None, 2)]
        assert len(server.mails) == 2


async def test_a_database_outage_after_sending_causes_no_duplicate(tmp_path, server, monkeypatch):
    async with mailing(tmp_path, server) as (node, post):

        def unavailable(*_):
            raise StoreUnavailable("down")

        backlog = await answered(node)
        with monkeypatch.context() as patch:
            patch.setattr(delivery_states, "record", unavailable)
            with pytest.raises(StoreUnavailable):
                await post.send(backlog)
        await post.send(backlog)
        assert (await states(node), len(server.mails)) == ([("sent", None, 1)], 1)


@pytest.mark.parametrize(
    ("reply", "reason"), [(NO_SUCH_USER, "no_such_address"), ("552 5.2.2 full", "mailbox_full")]
)
async def test_a_failed_answer_queues_the_customer_once(tmp_path, server, reply, reason):
    async with mailing(tmp_path, server) as (node, post):
        store = node.services.store
        backlog = await answered(node)
        close = Close(Author("anna", "Anna"))
        await store.write(cases.act, "zoe", close)
        server.refusal_of_recipient = reply
        await post.send(backlog)
        assert await states(node) == [("failed", reason, 1)]
        assert await is_waiting(node)
        assert (await store.read(case_entries.list_entries, "zoe"))[-1].reason == "undelivered"
        assert await listed_failure(node) == reason
        expected = "bad_address" if reason == "no_such_address" else "ready"
        assert (await node.services.store.read(post.read_outlook, "zoe")).status == expected

        await store.write(cases.act, "zoe", close)
        assert (await post.send(backlog)).verdict is Verdict.SKIPPED
        assert not await is_waiting(node)

        server.refusal_of_recipient = ""
        await store.write(customer_profile.update, "zoe", {"email": "right@example.com"})
        await post.on_address_changed("zoe", "zoe@example.com", "right@example.com")
        assert await states(node) == [("queued", None, 2)]
        assert await listed_failure(node) is None
        assert (await node.services.store.read(post.read_outlook, "zoe")).status == "ready"
        await post.send(await read_backlog(node))
        assert (await states(node), server.mails[-1]["To"]) == (
            [("sent", None, 2)],
            "right@example.com",
        )


@pytest.mark.parametrize("state", [DeliveryState.FAILED, DeliveryState.UNKNOWN])
async def test_an_agent_sends_an_answer_at_once_and_again(tmp_path, server, state):
    (tmp_path / "password").write_text(PASSWORD)
    mail = mail_settings(server, password_file=str(tmp_path / "password"))  # after ten minutes
    async with world(tmp_path, {"mail": mail}) as here:
        store, desk = here.node.services.store, await connected(here.url, here["anna"])
        url = f"{here.url}/api/conversations/zoe/delivery"
        await store_draft(store, draft("zoe", "Where is it?"))
        await store_draft(store, draft("zoe", "On its way", agent="anna"))
        assert error_of(await ask(url, here["faq"], {})) == (403, "forbidden")
        await store.write(customer_profile.update, "zoe", {"email": "zoe@example.com"})

        async def send(body, reports):
            def sent():
                return [one for one in desk.of(Key.DELIVERY) if one["data"]["state"] == "sent"]

            data_of(await ask(url, here["faq"], body))
            await until("the report", lambda: len(sent()) == reports, lambda: desk.events)

        await send({}, 1)
        result = delivery_states.DeliveryResult(2, state)
        await store.write(delivery_states.record, "zoe", "email", [result])
        assert await is_waiting(here.node)
        assert data_of(await ask(url, here["faq"], {}))["states"][0]["state"] == state
        await send({"again": True}, 2)
        assert (await states(here.node), len(server.mails)) == ([("sent", None, 3)], 2)
        assert not await is_waiting(here.node)
        await desk.close()


@pytest.mark.parametrize("cause", ["expired", "read", "sent by an older node"])
async def test_an_answer_that_leaves_the_queue(tmp_path, server, monkeypatch, cause):
    async with mailing(tmp_path, server) as (node, post):
        store, backlog, server.refusal = (
            node.services.store,
            await answered(node),
            "451 4.3.0 later",
        )
        for _ in range(2):
            await post.send(backlog)
        await post.fail_abandoned()
        assert await states(node) == [("queued", "refused", 2)]
        assert not await is_waiting(node)
        if cause == "read":
            await mark(store, "zoe", Side.CUSTOMER, 2)
        if cause == "expired":
            monkeypatch.setattr(answer_mails, "MAX_AGE_MS", -60_000)
        await store.write(event_queue.delete_receiver, "mail")
        await post.fail_abandoned()
        is_known = cause in ("expired", "read")
        assert await states(node) == [
            ("failed", "refused", 2) if is_known else ("unknown", None, 2)
        ]
        assert await is_waiting(node) is (cause != "read")
        assert await listed_failure(node) == ("refused" if cause == "expired" else None)


async def test_a_timeout_after_the_text_is_unknown_and_final(tmp_path, server, monkeypatch):
    async with mailing(tmp_path, server) as (node, post):

        async def never_reply(*_):
            await asyncio.Event().wait()

        monkeypatch.setattr(smtp, "DATA_TIMEOUT_S", 0.1)
        monkeypatch.setattr(server, "handle_DATA", never_reply)
        backlog = await answered(node)
        assert (await post.send(backlog)).verdict is Verdict.DROPPED
        assert await states(node) == [("unknown", None, 1)]
        assert await is_waiting(node)


@pytest.mark.parametrize("outcome", ["arrived", "delivered", "failed", "asked"])
async def test_an_unconfirmed_answer_waits_for_a_report_or_an_agent(tmp_path, outcome):
    async with world(tmp_path, {}) as here:
        store, url = here.node.services.store, f"{here.url}/api/conversations/zoe/delivery"

        async def report(state):
            result = delivery_states.DeliveryResult(2, DeliveryState(state), attempt=1)
            await store.write(delivery_states.record, "zoe", "email", [result])

        await store_draft(store, draft("zoe", "Where is it?"))
        await store_draft(store, draft("zoe", "On its way", agent="anna"))
        await report("unknown")
        both = {"arrived": [2], "again": True}
        assert error_of(await ask(url, here["faq"], both)) == (400, "bad_argument")
        assert await is_waiting(here.node)
        if outcome == "asked":
            await store_draft(store, draft("zoe", "And the bill?"))
        if outcome == "failed":
            await store.write(cases.act, "zoe", Close(Author("anna", "Anna")))
        if outcome in ("delivered", "failed"):
            await report(outcome)
        (state,) = data_of(await ask(url, here["faq"], {"arrived": [2]}))["states"]
        assert state["state"] == (outcome if outcome in ("delivered", "failed") else "sent")
        assert await is_waiting(here.node) is (outcome in ("failed", "asked"))


async def test_the_outlook_says_why_no_mail_is_sent(tmp_path, server):
    async with mailing(tmp_path, server) as (node, post):
        store = node.services.store
        assert (await node.services.store.read(post.read_outlook, "zoe")).status == "no_address"
        backlog = await answered(node)
        assert (
            await node.services.store.read(node.services.outbound.mailer.read_outlook, "zoe")
        ).status == "off"
        assert (await node.services.store.read(post.read_outlook, "zoe")).status == "ready"
        server.refusal = "451 4.3.0 later"
        await post.send(backlog)
        await store.health.flush()
        assert (await node.services.store.read(post.read_outlook, "zoe")).status == "failing"
        key = customer_profile.address_key(store.name_hash, "zoe@example.com")
        await store.write(customer_profile.unsubscribe, key)
        outlook = await node.services.store.read(post.read_outlook, "zoe")
        assert (outlook.status, outlook.queued) == ("unsubscribed", [])


async def test_an_address_that_is_added_later_gets_the_answer(tmp_path, server):
    (tmp_path / "password").write_text(PASSWORD)
    mail = mail_settings(server, password_file=str(tmp_path / "password"), after_s=1)
    async with world(tmp_path, {"mail": mail}) as here:
        services, ann = here.node.services, here["ann"]
        desk = await connected(here.url, here["anna"])
        await store_draft(services.store, draft(ann.user, "On its way", agent="anna"))
        await services.store.write(event_queue.delete_receiver, "mail")  # as without an address
        path, body = f"{here.url}/api/customers/{ann.user}", {"email": "ann@example.com"}
        assert "unsubscribed" not in data_of(await ask(path, ann, body))
        await until("the e-mail", lambda: server.mails, lambda: desk.events)
        assert "On its way" in text_of(server.mails[0])

        await desk.wait_for(Key.DELIVERY)
        overview = f"{here.url}/api/conversations/{ann.user}/delivery"
        (state,) = data_of(await ask(overview, here["faq"]))["states"]
        assert (state["seq"], state["channel"], state["state"]) == (1, "email", "sent")
        assert desk.of(Key.DELIVERY)[0]["data"] == state
        assert (await ask(overview, ann)).code == 403

        key = customer_profile.address_key(services.store.name_hash, "ann@example.com")
        await services.store.write(customer_profile.unsubscribe, key)
        assert data_of(await ask(path, ann, body))["unsubscribed"] is True
        await services.store.write(forgetting.forget, ann.user, is_visitor=False)  # only links end
        assert data_of(await ask(f"{path}/contact", ann))["unsubscribed"] is True
        key = customer_profile.address_key(services.store.name_hash, "other@example.com")
        await services.store.write(customer_profile.unsubscribe, key)
        sent_ms = await services.store.time_ms()
        await until("a later time", lambda: time.time() * 1000 > sent_ms + 2, lambda: "")
        assert "unsubscribed" not in data_of(await ask(path, ann, {"email": "other@example.com"}))
        await desk.close()
