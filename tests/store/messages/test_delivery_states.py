"""Stored delivery states: their webhook events, bots, and personal data."""

import contextlib

import pytest

from tests.store.outbound.queued_events import ANNA, waiting
from tests.store.stores import change_rules, draft, opened, store_draft
from tests.support.client import DESK
from zmqchat.config import Retention
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy, purge, retention
from zmqchat.protocol.delivery import DeliveryState
from zmqchat.protocol.webhooks import DEFAULT_WEBHOOK_KINDS, EventKind
from zmqchat.store.accounts import bots
from zmqchat.store.cases import case_entries, cases
from zmqchat.store.cases.case_events import MarkUrgent, Take
from zmqchat.store.db.events import Receiver
from zmqchat.store.messages import conversation_lists, delivery_states
from zmqchat.store.messages.delivery_states import DeliveryResult
from zmqchat.store.models import DeliveryStateTable
from zmqchat.store.outbound import answer_mails, event_queue


@contextlib.asynccontextmanager
async def with_question(db, **options):
    async with opened(db, **options) as store:
        await store_draft(store, draft("zoe", "Where is it?"))
        yield store


async def answer(store, agent="anna"):
    await store_draft(store, draft("zoe", "On its way", agent=agent))


async def report(store, *seqs, state=DeliveryState.FAILED):
    """Record an attempt, and return since when the customer waits."""
    results = [DeliveryResult(seq, state, "refused") for seq in seqs]
    await store.write(delivery_states.record, "zoe", "email", results)
    return (await store.read(case_entries.read_case, "zoe")).waiting_since


async def test_the_wait_resumes_when_no_answer_stands(db):
    async with with_question(db) as store:
        asked = await report(store)
        for _ in range(3):
            await answer(store)
        assert await report(store, 2) is None
        assert await report(store, 3, 4) == asked


@pytest.mark.parametrize("news", [None, "taken", "question", "action", "second failure"])
async def test_a_resent_answer_ends_the_wait_unless_more_has_happened(db, news):
    async with with_question(db) as store:
        asked = await report(store)
        await answer(store)
        await answer(store)
        ended = db.run("SELECT since, ended_at, agent FROM ended_wait")
        assert await report(store, 2, 3) == asked
        if news == "question":
            await store_draft(store, draft("zoe", "Hello?"))
        if news in ("taken", "action"):
            await store.write(cases.act, "zoe", (Take if news == "taken" else MarkUrgent)(ANNA))
        seqs = [2] if news == "second failure" else [2, 3]
        waiting_since = await report(store, *seqs, state=DeliveryState.SENT)
        is_owed = news not in (None, "taken")
        assert waiting_since == (asked if is_owed else None)
        assert db.run("SELECT since, ended_at, agent FROM ended_wait") == ([] if is_owed else ended)


async def test_an_e_mailed_answer_that_missed_the_question_ends_no_wait(db):
    """A scheduled answer, after an earlier failure that has been dealt with."""
    async with with_question(db) as store:
        await answer(store)
        assert await report(store, 2)
        await store_draft(store, draft("zoe", "And my refund?"))
        await answer(store)
        asked = db.run("SELECT create_time FROM message WHERE seq = 3")[0][0]
        db.run("UPDATE message SET after_seq = 2 WHERE seq = 4")
        db.run(f"UPDATE conversation SET customer_read_seq = 3, waiting_since = {asked}")
        assert await report(store, 4, state=DeliveryState.SENT)


async def test_a_bot_cannot_answer_its_own_failures_forever(db):
    async with with_question(db) as store:
        await store.write(bots.renew, "faq", None)
        await answer(store, "faq")
        assert await report(store, 2)
        await answer(store, "faq")
        assert not await report(store, 3)
        await store_draft(store, draft("zoe", "Hello?"))
        await answer(store, "faq")
        assert await report(store, 5)


async def test_only_webhooks_that_ask_get_changes(db):
    async with with_question(db) as store:
        await answer(store)
        default = Receiver("default", frozenset(map(EventKind, DEFAULT_WEBHOOK_KINDS)))
        change_rules(store, receivers=[default, Receiver("asks", frozenset({EventKind.DELIVERY}))])
        for _ in range(3):
            await report(store, 2, state=DeliveryState.QUEUED)
        ((queued,),) = await waiting(store, "asks")
        event = queued.event
        assert (event.kind, event.delivery.state, event.delivery.attempts) == (
            "delivery",
            "queued",
            3,
        )
        assert await waiting(store, "default") == []


async def test_an_abandoned_mail_fails_and_is_queued_again_for_a_new_address(db):
    async with with_question(db) as store:
        await answer(store)
        await report(store, 2, state=DeliveryState.QUEUED)
        assert await store.read(answer_mails.list_abandoned) == ["zoe"]
        assert (await store.write(answer_mails.fail_abandoned, "zoe")).case_updates
        assert await store.read(answer_mails.find_pending, "zoe", [2]) == set()
        for _ in range(2):
            await store.write(answer_mails.queue_again, "zoe", 1000, had_address=False)
        assert [seq for seq, _ in await store.read(answer_mails.read_queued, "zoe")] == [2]
        assert await store.read(event_queue.count, "mail") == 1
        assert await store.read(answer_mails.list_abandoned) == []
        assert not await store.read(answer_mails.has_bad_address, "zoe", "")


@pytest.mark.parametrize("removal", ["erasure", "retention"])
async def test_states_are_exported_and_end_with_their_messages(db, removal):
    async with with_question(db, clock=lambda: 1000 * purge.DAY_MS) as store:
        await answer(store)
        await report(store, 2)
        await answer(store)  # retention would spare a question that waits
        (record,) = await store.read(lambda db: list(delivery_states.export_for_person(db, "zoe")))
        assert (record["seq"], record["state"]) == (2, "failed")
    async with opened(db) as store:
        periods = Retention(conversations_days=30)
        if removal == "erasure":
            await store.write(privacy.erase, DATA, "zoe", desk=DESK)
        else:
            while await store.read(retention.is_due, periods, await store.time_ms()):
                await store.write(retention.step, DATA, periods)
        late = [DeliveryResult(2, DeliveryState.SENT)]
        assert not (await store.write(delivery_states.record, "zoe", "email", late)).has_changed
        assert await store.read(DeliveryStateTable.select().count) == 0


@pytest.mark.parametrize(("had_address", "queued"), [(True, 0), (False, 1)])
async def test_an_answer_without_a_state_is_sent_only_to_a_first_address(db, had_address, queued):
    """Release 0.3 may have e-mailed it."""
    async with with_question(db) as store:
        await answer(store)
        await store.write(answer_mails.queue_again, "zoe", 1000, had_address=had_address)
        assert await store.read(event_queue.count, "mail") == queued


async def test_a_failure_is_listed_until_the_answer_is_retried(db):
    async with with_question(db) as store:

        async def failure():
            (head,) = await store.read(conversation_lists.list_waiting, before=None, limit=9)
            return head.failure

        await answer(store)
        await report(store, 2)
        await store.write(answer_mails.queue_now, "zoe", 600_000, again=False)
        assert await failure() is not None
        await store.write(answer_mails.queue_now, "zoe", 600_000, again=True)
        assert await failure() is None
        assert db.run("SELECT due_at - at FROM event") == [(600_000,)]
