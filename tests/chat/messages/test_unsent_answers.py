"""Scheduled answers whose circumstances change, and typing that other nodes' timers must see."""

import msgspec
import pytest

from tests.chat.two_nodes import MANY, two_nodes
from tests.support.cases import author_of
from tests.support.client import DESK, identity_of, until
from tests.support.waiting import waiting_cases
from zmqchat.config import Routing
from zmqchat.errors import Refused
from zmqchat.protocol.client_events import Role, Send, Typing
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import case_entries, cases
from zmqchat.store.cases.case_events import Block
from zmqchat.store.messages import scheduled_lists

ANNA = identity_of("anna", agent=True)


async def make_auditor(node):
    await node.store.write(accounts.set_role, "anna", Role.AGENT, auditor=True)
    await node.settings.reload()


async def disable(node):
    await node.store.write(accounts.disable_user, "anna")


async def block(node):
    await node.store.write(cases.act, "u1", Block(author_of(ANNA)))


async def schedule_answer(node, due_at):
    await node.store.write(accounts.add_user, "anna", role=Role.AGENT, password=None)
    customer = await node.enter("u1")
    await node.say(customer, "Refund?")
    await node.scheduled.send(Send("Approved.", DESK, "u1", "c1", reply_to=1), ANNA, due_at)
    return customer


async def test_answer_is_sent_although_its_author_became_an_auditor(tmp_path):
    async with two_nodes(tmp_path) as (here, _, _):
        customer = await schedule_answer(here, 1)
        await make_auditor(here)
        here.repeat(here.scheduled.recheck, has_timer=True)
        await customer.shows(["Refund?", "Approved."])


@pytest.mark.parametrize("change", [disable, block])
async def test_answer_that_cannot_be_sent_becomes_a_note(tmp_path, change):
    def notes():
        entries = [event["data"].get("entry") for event in desk.events if "data" in event]
        return [(entry["msg"], entry["reason"]) for entry in entries if entry]

    async with two_nodes(tmp_path) as (here, there, _):
        desk = await there.enter(DESK)
        await schedule_answer(here, 1)
        await change(here)
        for node in (here, there):
            node.repeat(node.scheduled.recheck, has_timer=True)
        await until("the note", lambda: notes() == [("Approved.", "not_sent")], notes)
        assert (await here.store.read(case_entries.read_case, "u1")).waiting_since is not None
        assert await here.store.read(scheduled_lists.list_by_author, "anna", "", 9) == []
        assert desk.texts() == ["Refund?"]


async def test_block_does_not_stop_the_answer_to_another_customer(tmp_path):
    async with two_nodes(tmp_path) as (here, _, _):
        await schedule_answer(here, 1)
        other = await here.enter("u2")
        await here.say(other, "Price?")
        await here.scheduled.send(Send("Ten euros.", DESK, "u2", "c2"), ANNA, 1)
        await block(here)
        await here.scheduled.recheck.run_once()
        await other.shows(["Price?", "Ten euros."])


async def test_refused_release_leaves_the_answer_scheduled(tmp_path):
    async with two_nodes(tmp_path) as (here, _, _):
        await schedule_answer(here, 2**42)
        await make_auditor(here)
        with pytest.raises(Refused, match="read-only"):
            await here.scheduled.release(ANNA, "c1")
        assert len(await here.store.read(scheduled_lists.list_answers, "u1")) == 1
        (listed,) = await here.store.read(scheduled_lists.list_by_author, "anna", "", 9)
        assert listed.reply_to == 1


@pytest.mark.parametrize("auto_assign", [False, True])
async def test_typing_is_stored_only_if_a_timer_needs_it(tmp_path, auto_assign):
    config = msgspec.structs.replace(MANY, routing=Routing(auto_assign=auto_assign))
    async with two_nodes(tmp_path, config) as (here, there, _):
        await here.say(await here.enter("u1"), "Refund?")
        desk = await here.enter(DESK)
        here.on_event(desk.session, Typing(conversation="u1", typing=True))
        await here.typing.recorder.stop()
        (case,) = await there.store.read(waiting_cases)
        assert (case.typed_at is not None) == auto_assign
