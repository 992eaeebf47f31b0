"""Several threads in one conversation, and matters that move between conversations."""

import contextlib
import datetime
import importlib
import zoneinfo

import pytest
from msgspec.structs import replace

from tests.features.statistics.periods import read_report
from tests.store.stores import change_rules, draft, one_batch, opened, send, store_draft
from tests.support.waiting import waiting_cases
from zmqchat.errors import Refused
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.features.statistics.sources import ReportScope, days_between
from zmqchat.protocol.cases import ClosingReason
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.delivery import DeliveryState
from zmqchat.store.accounts import accounts, teams
from zmqchat.store.cases import case_events as events
from zmqchat.store.cases import cases, closing, duplicates, references, topics
from zmqchat.store.cases.case_state import Author
from zmqchat.store.channels import addresses, handovers, routes, threads
from zmqchat.store.db.events import Receiver
from zmqchat.store.db.transactions import open_database
from zmqchat.store.db.visibility import UNRESTRICTED, Viewer
from zmqchat.store.messages import delivery_states
from zmqchat.store.outbound.channel_answers import ChannelRouter

ANNA = Author("anna", "Anna")
CHANNEL = "mailbox-a"
ADDRESS = "ann@home.example"
CLOSE = events.Close(ANNA)


class Desk:
    """Each mail, answer and action takes one millisecond; the first is at 1."""

    store, now_ms = None, 0

    async def run(self, function, *args):
        def run(transactions):
            with transactions.write() as now_ms:
                return function(transactions, now_ms, *args)

        self.now_ms += 1
        return await self.store.write(run)

    async def mail(self, thread="", *, team=None, address=ADDRESS, first_seq=None):
        """Receive a mail, by default in a new thread; without ``thread``, in sender mode."""

        def receive(transactions, now_ms):
            contact = addresses.Contact("email", CHANNEL, address, thread=thread)
            name = addresses.get_or_create(transactions, now_ms, contact)
            question = replace(draft(name, "Where is it?"), team=team)
            seq = self.store.append_in_transaction(now_ms, [question])[0].message.seq
            route = ReplyRoute(CHANNEL, address, first_seq=first_seq or seq, question_seqs=(seq,))
            routes.add(transactions.database, now_ms, name, seq, route)
            return name

        return await self.run(receive)

    async def answer(self, name, seq=None, **fields):
        self.now_ms += 1
        await store_draft(self.store, answer(name, seq, **fields))
        return await self.since(name)

    async def act(self, name, event):
        await self.run(cases.apply_if_exists, name, event)
        return await self.since(name)

    async def row(self, name):
        return await self.store.read(topics.find_conversation, name)

    async def since(self, name):
        return (await self.row(name)).waiting_since

    async def duplicate(self, name, target):
        self.now_ms += 1
        await self.store.write(duplicates.close, name, target, CLOSE)

    async def undo(self, name):
        await self.act(name, events.Reopen(ANNA))
        await self.store.write(duplicates.undo, name, ANNA)

    async def pointers(self, name, viewer=UNRESTRICTED):
        found = await self.store.read(references.list_visible, name, viewer)
        return [(one.reason, one.other) for one in found]


def answer(name, seq, **fields):
    return replace(draft(name, "Here.", agent="anna"), reply_to=seq, **fields)


@contextlib.asynccontextmanager
async def open_desk(db):
    desk = Desk()
    async with opened(db, clock=lambda: desk.now_ms) as desk.store:
        router = ChannelRouter(desk.store.transactions.database)
        change_rules(desk.store, receivers=[Receiver("channels", frozenset(), router=router)])
        for name in ("anna", "ben"):
            await desk.store.write(accounts.add_user, name, role=Role.AGENT, password=None)
        yield desk


async def test_conversation_waits_for_its_oldest_unanswered_thread(db):
    async with open_desk(db) as desk:
        name, _, _ = [await desk.mail() for _ in range(3)]
        assert [await desk.answer(name, seq) for seq in (None, 3, 1, 2)] == [1, 1, 2, None]
        assert db.run("SELECT since, ended_at FROM ended_wait ORDER BY id") == [(1, 6), (2, 7)]


async def test_a_bots_quote_answers_its_thread_unless_that_has_a_later_mail(db):
    by_bot = {"author": "faq", "assigns_case": False, "by_bot": True}
    async with open_desk(db) as desk:
        name, _ = await desk.mail(), await desk.mail()
        await desk.mail(first_seq=1)
        assert [await desk.answer(name, seq, **by_bot) for seq in (1, 2, 3)] == [1, 1, None]
        assert db.run("SELECT seq FROM message WHERE is_interim") == [(4,)]


async def test_program_that_knows_no_threads_ends_the_wait_but_closes_nothing(db, monkeypatch):
    async def list_inactive():
        options = {"is_reminded": False, "stays_open": threads.has_skipped_mail}
        found = await desk.store.read(closing.find_inactive, 0, 1000, **options)
        return [one.conversation for one in found]

    monkeypatch.setattr(closing, "MAX_CASES_PER_STEP", 1)
    async with open_desk(db) as desk:
        name, _ = await desk.mail(), await desk.mail()
        assert [await desk.answer(name), await desk.answer(name)] == [1, None]
        assert await desk.act(name, events.GiveBack(ANNA, "anna")) is None
        assert await desk.answer(await desk.mail()) is None
        await desk.answer(other := await desk.mail("a"))
        assert await list_inactive() == [other]
        await desk.act(other, CLOSE)
        await desk.answer(name, 1)
        assert await list_inactive() == [name]


async def test_answers_at_the_desk_skip_no_thread(db):
    async with open_desk(db) as desk:
        name, _ = await desk.mail(), await desk.mail()
        (seen,) = await desk.store.read(routes.list_rows, name, 1)
        assert [await desk.answer(name, reply_route=seen.id) for _ in range(3)] == [1] * 3


async def test_answers_in_one_batch_settle_their_threads(db):
    async with open_desk(db) as desk:
        name, _ = await desk.mail(), await desk.mail()
        async with one_batch(desk.store, db):
            sent = [send(desk.store, answer(name, seq)) for seq in (1, 2)]
        assert [(await one).message.seq for one in sent] == [3, 4]
        assert await desk.since(name) is None


async def test_new_mail_ends_no_wait(db):
    async with open_desk(db) as desk:
        assert await desk.answer(await desk.mail(), starts_thread=True) == 1


async def test_unanswered_thread_outlasts_a_snooze_and_an_undone_closing(db):
    async with open_desk(db) as desk:
        name, _ = await desk.mail(), await desk.mail()
        for event in (CLOSE, events.Reopen(ANNA), events.Snooze(ANNA)):
            await desk.act(name, event)
        await desk.answer(name, 2)
        await desk.act(name, events.Snooze(ANNA))
        assert (await desk.row(name)).snoozed_until
        assert await desk.act(name, events.Unsnooze(ANNA)) == 1
        await desk.act(name, CLOSE)
        assert await desk.answer(await desk.mail()) is None


async def test_lost_answer_is_not_replaced_by_one_in_another_thread(db):
    async with open_desk(db) as desk:
        await desk.answer(name := await desk.mail())
        await desk.answer(await desk.mail())
        failure = delivery_states.DeliveryResult(2, DeliveryState.FAILED, "refused")
        await desk.run(delivery_states.apply, name, "email", [failure])
        assert await desk.answer(name, 3)
        assert await desk.answer(name, 1) is None


async def test_threads_that_are_too_old_to_read_keep_waiting(db, monkeypatch):
    monkeypatch.setattr(routes, "RECENT", 3)
    async with open_desk(db) as desk:
        await desk.mail()
        assert [await desk.answer(await desk.mail()) for _ in range(4)] == [1] * 4


@pytest.mark.parametrize("is_before_upgrade", [True, False])
async def test_thread_that_release_0_4_left_unanswered(db, is_before_upgrade):
    async with open_desk(db) as desk:
        name, _ = await desk.mail(), await desk.mail()
        await desk.answer(name)
        db.run("UPDATE conversation SET waiting_since = NULL")
        if is_before_upgrade:
            db.run("DROP TABLE case_reference")
            migration = importlib.import_module("zmqchat.store.migrations.0050_case_references")
            with open_database(db.url) as transactions, transactions.database.connection_context():
                migration.up(None, transactions.database)
        row = await desk.row(name)
        await desk.act(name, events.CloseInactive((row.last_seq, row.case_version)))
        assert (await desk.row(name)).is_done == is_before_upgrade
        assert await desk.answer(await desk.mail()) == (None if is_before_upgrade else 1)


async def test_duplicates_pass_their_questions_on_and_form_no_cycle(db):
    async with open_desk(db) as desk:
        a, b, c = [await desk.mail(thread) for thread in "abc"]
        await desk.duplicate(a, b)
        await desk.duplicate(b, c)
        for target in (a, b, c):
            with pytest.raises(Refused, match="of: expected"):
                await desk.duplicate(c, target)
        assert [await desk.since(one) for one in (a, b, c)] == [None, None, 1]
        assert await desk.pointers(c) == [("has_duplicate", b), ("has_duplicate", a)]
        await desk.undo(b)
        assert (await desk.since(b), await desk.since(c), await desk.pointers(c)) == (1, 3, [])


async def test_a_hidden_duplicate_of_a_duplicate_is_not_listed(db):
    async with open_desk(db) as desk:
        hidden = await desk.mail("a", team="billing")
        duplicate = await desk.mail("b", team="sales")
        target = await desk.mail("c", team="sales")
        await desk.duplicate(hidden, duplicate)
        await desk.duplicate(duplicate, target)
        in_sales = Viewer("ben", visible_teams=frozenset({"sales"}))
        assert ("has_duplicate", hidden) in await desk.pointers(target)
        assert await desk.pointers(target, in_sales) == [("has_duplicate", duplicate)]
        assert await desk.pointers(duplicate, in_sales) == [("duplicate", target)]


@pytest.mark.parametrize("news", [None, "mail", "bounce"])
async def test_undo_ends_the_targets_wait_only_if_nothing_has_happened(db, news):
    async with open_desk(db) as desk:
        duplicate, target = await desk.mail("a"), await desk.mail("b")
        await desk.answer(target)
        await desk.duplicate(duplicate, target)
        if news == "mail":
            await desk.mail("b")
        elif news == "bounce":
            failure = delivery_states.DeliveryResult(2, DeliveryState.FAILED, "refused")
            await desk.run(delivery_states.apply, target, "email", [failure])
        await desk.undo(duplicate)
        assert (await desk.since(duplicate), await desk.since(target)) == (1, news and 1)


async def test_redirected_mail_leaves_the_other_threads_waiting(db):
    async with open_desk(db) as desk:
        form, _, _ = [await desk.mail(team="sales") for _ in range(3)]
        await desk.act(form, events.Take(ANNA))
        for seq, rest in ((2, 1), (1, 3), (3, None)):
            new = await desk.mail("a", address=f"{seq}@home.example")
            await desk.run(handovers.redirect, form, new, CLOSE, seq)
            row = await desk.row(new)
            assert (row.waiting_since, row.assignee, row.team) == (seq, "anna", "sales")
            assert (await desk.since(form), (await desk.row(form)).is_done) == (rest, not rest)
            assert await desk.store.read(references.find_redirected, form, seq) == new
            listed = await desk.store.read(threads.list_recent, form)
            assert seq not in [one.unanswered_seq for one in listed]


@pytest.mark.parametrize("is_answered", [True, False])
async def test_continued_chat(db, is_answered):
    async with open_desk(db) as desk:
        new = await desk.mail("a")
        await store_draft(desk.store, draft("ida", "Which yarn?"))
        await (desk.answer("ida") if is_answered else desk.act("ida", events.Take(ANNA)))
        await desk.run(handovers.continue_chat, "ida", new)
        assert ((await desk.row("ida")).is_done, (await desk.row(new)).assignee) == (
            is_answered,
            "anna",
        )
        assert not await desk.store.read(cases.awaits_rating, "ida", 2)
        await store_draft(desk.store, draft("ida", "And needles?"))
        assert await desk.since("ida")
        assert await desk.pointers(new) == [("continues", "ida")]
        with open_database(db.url) as transactions:
            privacy.erase(transactions, DATA, "ida", desk="desk")
        assert db.run("SELECT id FROM case_reference") == []


async def test_new_thread_follows_an_agent_who_can_have_it(db):
    async with open_desk(db) as desk:
        await desk.answer(first := await desk.mail("a", team="sales"))

        async def follow(thread, team="sales"):
            await desk.run(
                handovers.follow_assignee, first, new := await desk.mail(thread, team=team)
            )
            return (await desk.row(new)).assignee

        assert [await follow("b"), await follow("c", "billing")] == ["anna", None]
        await desk.store.write(teams.set_member, "sales", "ben", member=True)
        assert await follow("d") is None
        waiting = await desk.store.read(waiting_cases)
        assert [one.contact_agent for one in waiting] == [None, None, "anna"]
        await desk.store.write(teams.set_member, "sales", "anna", member=True)
        await desk.store.write(accounts.disable_user, "anna")
        assert await follow("e") is None


async def test_known_agent_had_the_contacts_latest_thread_in_the_team(db):
    async with open_desk(db) as desk:
        for thread, agent, team in (("a", "ben", None), ("b", "anna", None), ("c", "ben", "sales")):
            for address in (ADDRESS, ""):
                name = await desk.mail(thread, team=team, address=address)
                await desk.act(name, events.Take(Author(agent, agent)))
                await desk.act(name, CLOSE)
        for address in (ADDRESS, "", "tom@home.example"):
            await desk.mail("d", address=address)
        waiting = await desk.store.read(waiting_cases)
        assert [one.previous_agent for one in waiting] == ["anna", None, None]
        assert not any(one.contact_agent for one in waiting)


async def test_statistics_count_each_matter_once_from_its_first_mail(db):
    async with open_desk(db) as desk:
        duplicate, target, form, spam, ignored, _ = [await desk.mail(one) for one in "abcdef"]
        await desk.duplicate(duplicate, target)
        new = await desk.mail("a", address="tom@home.example")
        await desk.run(handovers.redirect, form, new, CLOSE, 1)
        await desk.act(spam, replace(CLOSE, reason=ClosingReason.SPAM))
        await desk.act(ignored, CLOSE)
        desk.now_ms = 100
        for name in (target, new):
            await desk.answer(name)
        day = datetime.date(1970, 1, 1)
        days = days_between(day, day, zoneinfo.ZoneInfo("UTC"))
        found = await desk.store.read(read_report, days, desk.now_ms, ReportScope(channel="email"))
        assert (found.total.answers, found.unanswered, found.waiting) == (2, 1, 1)
        assert (found.total.median_ms, found.total.p90_ms) == (99, 100)
