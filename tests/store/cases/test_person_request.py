"""After "Talk to a person", no bot can take the customer out of the queue."""

import asyncio
import itertools

import pytest
from msgspec.structs import replace

from tests.store.stores import draft, one_batch, opened, send, store_draft
from zmqchat.errors import Refused
from zmqchat.store.accounts import bots
from zmqchat.store.cases import case_entries, cases
from zmqchat.store.cases.case_events import Close, Give, Reopen, Snooze, Take
from zmqchat.store.cases.case_state import Author
from zmqchat.store.messages import earlier_texts, scheduled, scheduled_answers, scheduled_claims

BOT = Author("faq", "FAQ")
ANNA = Author("anna", "Anna")
QUESTION = draft("zoe", "Where is it?")
REQUEST = replace(QUESTION, msg="Talk to a person", wants_person=True)
ANSWER = replace(draft("zoe", "Here.", agent="Anna"), author="anna")
BY_BOT = replace(ANSWER, author="faq", agent="FAQ", assigns_case=False, by_bot=True)


async def test_only_a_person_ends_the_wait(db):
    async with opened(db, clock=itertools.count(1000).__next__) as store:
        await store.write(bots.renew, "faq", "FAQ")
        await store_draft(store, BY_BOT)
        await store.write(cases.act, "zoe", Take(BOT))
        async with one_batch(store, db):
            pending = [send(store, message) for message in (REQUEST, BY_BOT)]
        _, reply = await asyncio.gather(*pending)
        assert reply.message.interim
        case = await store.read(case_entries.read_case, "zoe")
        assert (case.assignee, bool(case.waiting_since)) == (None, True)

        for action in (Take(BOT), Give(BOT, "faq"), Snooze(BOT), Close(BOT)):
            with pytest.raises(Refused, match="waiting for a person"):
                await store.write(cases.act, "zoe", action)
        later = replace(BY_BOT, client_id="later")
        await store.write(scheduled.add, later, 1, is_held=False, node=1, max_scheduled=1)
        (due,) = await store.write(scheduled_claims.claim_due, 1, [])
        seq = (await store_draft(store, due.draft)).message.seq
        await store.write(scheduled_answers.confirm, due, seq)
        assert await store.read(case_entries.read_case, "zoe") == case

        for action in (Give(BOT, team="sales"), Close(ANNA), Reopen(ANNA)):
            await store.write(cases.act, "zoe", action)
        assert (await store_draft(store, BY_BOT)).message.interim
        assert (await store_draft(store, ANSWER)).case.waiting_since is None

        await store_draft(store, QUESTION)
        assert (await store_draft(store, BY_BOT)).case.waiting_since is None
        await store.write(cases.act, "zoe", Snooze(ANNA))
        assert not (await store_draft(store, BY_BOT)).message.interim


async def test_older_nodes_can_edit_buttons_and_end_the_request(db):
    async with opened(db, clock=itertools.count(1000).__next__) as store:
        await store.write(bots.renew, "faq", "FAQ")
        await store_draft(store, replace(BY_BOT, msg="Size?\n\n• S", button_count=1))
        db.run("UPDATE message SET version = 1")
        assert (await store.read(earlier_texts.get_message, "zoe", 1)).to_message().buttons == ()

        await store_draft(store, REQUEST)
        db.run("UPDATE conversation SET waiting_since = NULL")
        await store_draft(store, QUESTION)
        assert not (await store_draft(store, BY_BOT)).message.interim
