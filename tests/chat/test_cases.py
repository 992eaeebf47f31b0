"""Every way to change a case notifies the agents of both nodes, without a poll."""

import contextlib

import pytest

from tests.chat.two_nodes import two_nodes
from tests.support.cases import author_of
from tests.support.client import DESK, identity_of, until
from zmqchat.errors import StoreUnavailable
from zmqchat.protocol.cases import Rating
from zmqchat.protocol.client_events import Key, Rate, Role, Send
from zmqchat.protocol.mesh_frames import Audience, ChatFrame, ChatKind
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import case_entries, cases, duplicates, references
from zmqchat.store.cases.case_events import Block, Close, Forwarded, Reopen, Take
from zmqchat.store.messages import scheduled_review
from zmqchat.store.models import ConversationTable

ANNA, BEN = identity_of("anna", agent=True), identity_of("ben", agent=True)
BY_ANNA = author_of(ANNA)
NEVER = 2**42


@contextlib.asynccontextmanager
async def waiting_customers(folder):
    """Yield a node on which u1 and u2 wait, and a check that all desks have the stored cases."""

    async def desks_are_current():
        for name in ("u1", "u2"):
            stored = await here.store.read(case_entries.read_case, name)
            for desk in desks:
                await wait_for_version(desk, name, stored.version)

    async with two_nodes(folder) as (here, there, _):
        for name in ("anna", "ben"):
            await here.store.write(accounts.add_user, name, role=Role.AGENT, password=None)
        desks = [await node.enter(DESK) for node in (here, there)]
        legacy = await there.enter(DESK, v1=False)
        for name in ("u1", "u2"):
            await here.say(await here.enter(name), "Refund?")
        await desks_are_current()
        yield here, desks_are_current
        assert legacy.of(Key.CASE) == []


async def wait_for_version(desk, name, version):
    def read():
        return [one["case"]["version"] for one in desk.of(Key.CASE) if one["conversation"] == name]

    await until(f"version {version} of {name}", lambda: read()[-1:] == [version], read)


async def add_note(node):
    await node.cases.note(ANNA, "u1", "for the record", None)


async def block(node):
    await node.cases.act(ANNA, "u1", Block(BY_ANNA))


async def close_as_duplicate(node, duplicate, target):
    node.cases.publish_all(
        await node.store.write(duplicates.close, duplicate, target, Close(BY_ANNA))
    )


async def reopen_duplicate(node):
    await close_as_duplicate(node, "u2", "u1")
    joined = await node.store.read(case_entries.read_case, "u1")
    await node.cases.act(ANNA, "u2", Reopen(BY_ANNA))
    assert (await node.store.read(case_entries.read_case, "u1")).version > joined.version


async def take_target_of_duplicate(node):
    await node.store.write(lambda it: ConversationTable.update(team="sales").execute(it.database))
    await close_as_duplicate(node, "u1", "u2")
    await node.cases.act(ANNA, "u2", Take(BY_ANNA))
    assert (await node.store.read(case_entries.read_case, "u1")).assignee == "anna"


def forward(transactions):
    with transactions.write() as now_ms:
        source, new = (cases.lock(transactions.database, name) for name in ("u2", "u1"))
        references.apply(transactions, now_ms, source, Forwarded(BY_ANNA, is_source=True), new)


async def take_source_of_forward(node):
    await node.store.write(forward)
    await node.cases.act(ANNA, "u2", Take(BY_ANNA))


async def withdraw_answer(node):
    await node.scheduled.send(Send("Approved.", DESK, "u1"), ANNA)
    await node.edits.change(ANNA, "u1", 2, None)


async def schedule_answer(node, due_at=NEVER, **options):
    await node.scheduled.send(Send("Approved.", DESK, "u1", "c1"), ANNA, due_at, **options)


async def deliver_answer(node):
    node.repeat(node.scheduled.recheck)
    await schedule_answer(node, 1)
    await node.finish_jobs()


async def hold_overtaken_answer(node):
    await schedule_answer(node, 1, hold_if_answered=True)
    await node.scheduled.send(Send("Refused.", DESK, "u1"), BEN)
    node.repeat(node.scheduled.recheck)
    await node.finish_jobs()


async def review_after_restore(node):
    await schedule_answer(node)
    await node.store.write(lambda it: scheduled_review.request(it.database))
    await node.scheduled.recover()


async def cancel_answer(node):
    await schedule_answer(node)
    await node.cases.act(ANNA, "u1", Close(BY_ANNA))
    await node.scheduled.cancel(ANNA, "c1")


@pytest.mark.parametrize(
    "change",
    [
        add_note,
        block,
        reopen_duplicate,
        take_target_of_duplicate,
        take_source_of_forward,
        withdraw_answer,
        deliver_answer,
        hold_overtaken_answer,
        review_after_restore,
        cancel_answer,
    ],
)
async def test_change_reaches_the_desks_of_both_nodes(tmp_path, change):
    async with waiting_customers(tmp_path) as (node, desks_are_current):
        before = await node.store.read(case_entries.read_case, "u1")
        await change(node)
        assert (await node.store.read(case_entries.read_case, "u1")).version > before.version
        await desks_are_current()


async def test_customer_learns_that_a_rating_was_not_stored(tmp_path, monkeypatch):
    def fail(*_):
        raise StoreUnavailable("gone")

    monkeypatch.setattr(cases, "rate", fail)
    async with two_nodes(tmp_path) as (node, _, _):
        customer = await node.enter("u1")
        node.on_event(customer.session, Rate(Rating.GOOD))
        assert [error["code"] for error in await customer.wait_for(Key.ERROR)] == ["unavailable"]


async def test_case_in_the_format_of_a_newer_release_is_passed_on(tmp_path):
    async with two_nodes(tmp_path) as (here, there, _):
        desk = await there.enter(DESK)
        body = b'{"key":14,"data":{"case":"new"}}'
        here.bus.publish_chat(ChatFrame(ChatKind.CASE, Audience.DESK, "u1", 1, body))
        assert await desk.wait_for(Key.CASE) == [{"case": "new"}]
