"""Every call of the model into the product: one node without sockets, in simulated time.

The driver holds no rules and no expectations. A call that the product refuses raises `Refused`.
"""

import asyncio
import contextlib
import datetime
import selectors
import zoneinfo
from typing import NamedTuple
from unittest import mock

from msgspec.structs import replace

from tests.chat.two_nodes import SECRET, Node
from tests.features.importing.afterwards.old_tool import history, move_in
from tests.features.statistics.periods import read_report
from tests.model.record import BOT
from tests.store.stores import change_rules
from tests.support.client import DESK
from tests.support.dates import believe
from tests.support.memory_bus import MemoryNetwork
from zmqchat.chat.cases import snooze_job
from zmqchat.chat.messages.delivery import make_draft
from zmqchat.chat.sessions.event_filter import may_access
from zmqchat.chat.sessions.permissions import Identity
from zmqchat.config import Config, SessionRules
from zmqchat.config.cards import CardId
from zmqchat.errors import Refused
from zmqchat.features.assignment.job import Assigner
from zmqchat.features.auto_close.job import AutoCloser
from zmqchat.features.email.answers import sent_mails
from zmqchat.features.email.letters import drafting
from zmqchat.features.email.letters.content import LetterContent
from zmqchat.features.email.letters.records import HeldLetter
from zmqchat.features.email.letters.sender import Letters
from zmqchat.features.email.letters.unseen import SeenRows, name_answer
from zmqchat.features.email.reading.mail import Mail, MailKind
from zmqchat.features.installed import DATA
from zmqchat.features.privacy.retention import retention_job
from zmqchat.features.self_service import queries as self_service
from zmqchat.features.statistics import report as statistics
from zmqchat.features.statistics import sources
from zmqchat.features.statistics.sources import ReportScope, days_between
from zmqchat.outbound.event_sender import Backlog, EventReader
from zmqchat.outbound.mail.mailer import Mailer
from zmqchat.protocol.cases import CaseAction, Rating, Route, Status
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.client_events import Role, Send, Typing
from zmqchat.protocol.delivery import DeliveryState
from zmqchat.protocol.mesh_codec import Codec
from zmqchat.protocol.scopes import Scope
from zmqchat.protocol.tokens import Tokens
from zmqchat.protocol.webhooks import EventKind
from zmqchat.settings import editing
from zmqchat.store.accounts import accounts, bots
from zmqchat.store.accounts import teams as memberships
from zmqchat.store.cases import (
    bot_work,
    case_entries,
    case_events,
    cases,
    duplicates,
    repeats,
    separate_replies,
    topics,
    visitor_sign_in,
)
from zmqchat.store.cases.case_state import Author
from zmqchat.store.channels import handovers, routes
from zmqchat.store.database import Store
from zmqchat.store.db import threads
from zmqchat.store.db.events import Receiver
from zmqchat.store.db.visibility import UNRESTRICTED
from zmqchat.store.jobs import stored_times
from zmqchat.store.messages import (
    conversation_lists,
    conversations,
    customer_profile,
    delivery_states,
    earlier_texts,
    scheduled_lists,
    scheduled_review,
)
from zmqchat.store.models import ConversationTable, EndedWaitTable, fetch_rows
from zmqchat.store.notifications import bell
from zmqchat.store.outbound import answer_mails, channel_answers, event_queue
from zmqchat.web.api.desk import CaseActionRequest
from zmqchat.web.api.messages import NewMessage

__all__ = ["Driver", "Refused", "TurnView", "View"]

ADMIN = "root"
START = datetime.datetime(2030, 1, 7, 9, tzinfo=datetime.UTC)
MAX_JOB_STEPS = 100


class View(NamedTuple):
    """A conversation as the desk lists it."""

    is_waiting: bool  # whether it is in the list Waiting
    is_done: bool
    is_snoozed: bool
    is_urgent: bool
    assignee: str | None
    team: str | None
    last_seq: int


class TurnView(NamedTuple):
    """Whose turn the desk shows."""

    is_persons: bool = False
    is_reserved: bool = False  # whether agents' lists leave it out
    bot_until_ms: int = 0
    waiting_since_ms: int = 0


class _SleepCounter(selectors.DefaultSelector):
    """Counts the time for which an event loop has waited for a timer."""

    slept_s = 0.0

    def select(self, timeout=None):
        events = super().select(timeout)
        self.slept_s += 0 if events else timeout or 0
        return events


class Driver:
    """A node on an empty database, with an admin, a bot and these agents."""

    def __init__(self, url: str, agents: tuple[str, ...]) -> None:
        self.now_ms = self._start_ms = int(START.timestamp() * 1000)
        self.fast_ms = 0  # by how much the database's clock is wrong
        selector = _SleepCounter()
        self._loop = asyncio.SelectorEventLoop(selector)
        self._loop.set_debug(False)
        self._loop.time = lambda: (self.now_ms - self._start_ms) / 1000 + selector.slept_s
        self._run = self._loop.run_until_complete
        self._sessions = {}
        self._frozen = {}  # sessions of customers
        self.actions: list[tuple[str, case_events.Action]] = []  # accepted ones, with customers
        # On a busy machine, thousands of reads at low priority would take many minutes.
        self._priority = mock.patch.object(threads, "NICE", 0)
        self._priority.start()
        self._run(self._start(url, agents))

    async def _start(self, url: str, agents: tuple[str, ...]) -> None:
        def clock() -> int:
            return self.now_ms + self.fast_ms

        store = self._store = Store.open(url, self._loop, clock=clock)
        record = await store.register("n1", http="h:1", url="http://h:1", mesh="")
        router = channel_answers.ChannelRouter(store.transactions.database)
        router.is_used = True
        self._channels = Receiver("channels", frozenset(), router=router)
        change_rules(store, receivers=[self._channels])
        bus = MemoryNetwork().bus(Codec("test", record.number, record.incarnation))
        config = Config(nodes=[], sessions=SessionRules(customer="many", agent="many"))
        node = self._node = Node(config, store, bus, record)
        self._letters = Letters(store, node.delivery, node.cases, node.hints, node.settings.teams)
        node.scheduled.set_letter_sender(self._letters)
        for name in (ADMIN, *agents):
            role = Role.ADMIN if name == ADMIN else Role.AGENT
            await store.write(accounts.add_user, name, role=role, password=None)
        await store.write(bots.renew, BOT, None)
        await node.settings.reload()
        self._assigner = Assigner(node.settings, store, node.cases, node.availability, node.queue)
        self._jobs = {
            "snooze": snooze_job(store, clock, node.cases.publish),
            "assignment": self._assigner.job,
            "release": self._assigner.release_job,
            "closing": AutoCloser(node.settings, store, node, clock).job,
            "retention": retention_job(store, DATA, lambda: node.settings.config.retention, clock),
        }

    def close(self) -> None:
        self._run(self._node.end())
        self._run(self._loop.shutdown_default_executor())
        self._loop.close()
        self._priority.stop()

    def _read(self, function, *args, **options):
        return self._run(self._store.read(function, *args, **options))

    def _write(self, function, *args, **options):
        return self._run(self._store.write(function, *args, **options))

    def _identity(self, user: str) -> Identity:
        account = self._node.settings.teams.staff.get(user)
        return Identity(user, account.role if account else Role.CUSTOMER, DESK, user)

    # Messages.

    def send(self, author, customer, text, *, due_ms=None, team="", **options) -> int | None:
        """Send or schedule a message; return its seq. Its client id is the time."""
        receiver = DESK if author == customer else customer
        request = Send(text, author, receiver, f"m{self.now_ms}", route=Route(team=team))
        send = self._node.scheduled.send(request, self._identity(author), due_ms, **options)
        receipt = self._run(send)
        for task in asyncio.all_tasks(self._loop):
            if task.get_coro().__name__ == "_close_confirmed":
                self._run(task)
        return receipt.message and receipt.message.seq

    def send_as_bot(self, customer: str, *, seq: int | None, quoted: int | None) -> int:
        request = Send("See our FAQ.", BOT, customer, f"m{self.now_ms}", reply_to=quoted, seq=seq)
        return self._run(self._node.scheduled.send(request, self._identity(BOT))).message.seq

    def add_customer(self, customer: str) -> None:
        self._write(accounts.save_customer, customer, customer)

    def send_notice(self, customer: str, *, is_scheduled: bool, can_read: bool) -> int:
        """Only a bot that can read says that its message is a notice."""
        bot = self._identity(BOT)._replace(scopes=None if can_read else frozenset({Scope.SEND}))
        fields = {"interim": True, "start_done": True} if can_read else {}
        body = NewMessage("It has shipped.", BOT, customer, f"m{self.now_ms}", **fields)
        due_ms = self.now_ms + 1000 if is_scheduled else None
        receipt = self._run(self._node.scheduled.send(body.to_event(bot), bot, due_ms))
        return self.release(BOT, self.now_ms) if is_scheduled else receipt.message.seq

    def set_frozen(self, customer: str, *, is_frozen: bool) -> None:
        """A frozen page stays connected, and reads nothing."""

        async def change() -> None:
            if customer in self._frozen:
                self._node.close(self._frozen.pop(customer))
            if is_frozen:
                self._frozen[customer] = (await self._node.enter(customer, agent=False)).session

        self._run(change())

    def send_with_mail(self, author: str, customer: str, text: str) -> tuple[int, bool]:
        """Answer while mail is set up; return the seq, and whether an e-mail leaves when due."""
        receiver = Receiver(answer_mails.RECEIVER, frozenset({EventKind.ANSWER}))
        self._write(event_queue.delete_receiver, answer_mails.RECEIVER)  # left by a retry
        change_rules(self._store, receivers=[self._channels, receiver])
        try:
            return self.send(author, customer, text), self._run(self._run_mailer())
        finally:
            change_rules(self._store, receivers=[self._channels])
            self._write(event_queue.delete_receiver, answer_mails.RECEIVER)

    async def _run_mailer(self) -> bool:
        node, store = self._node, self._store
        due_ms = self.now_ms + self.fast_ms + int(node.settings.config.mail.after_s * 1000)
        mailer = Mailer(node.settings, store, node.quiet, Tokens(SECRET, "test"), lambda: due_ms)
        due = await store.read(event_queue.read_due, answer_mails.RECEIVER, due_ms, (), 1)
        with mock.patch.object(mailer, "_deliver", mock.AsyncMock()) as deliver:
            for events in due.values():
                await mailer.send(Backlog(EventReader(store), events, lambda: True))
        return deliver.called

    def hold_letter(self, author: str, customer: str, text: str, due_ms: int) -> None:
        letter = HeldLetter(kind="answer", route=ReplyRoute("mailbox-a", "a@b"))
        schedule = self._node.scheduled.make_schedule(due_ms, hold_if_answered=False)
        self._send_letter(author, customer, text, letter, schedule)

    def send_draft(self, author, customer, text, due_ms, *, seq: int, done: bool) -> None:
        """Its author has seen the messages up to ``seq``, and everything else."""
        content = LetterContent("answer", customer, msg=text)
        change = self._make_change(author, self.now_ms)._replace(content=content)
        answers = self._read(scheduled_lists.list_answers, customer)
        held = tuple(name_answer(one.client_id, one.msg) for one in answers)
        sending = drafting.Sending(
            make_draft(Send(text, author, customer, change.id), self._identity(author)),
            HeldLetter(kind="answer", route=ReplyRoute("mailbox-a", "a@b")),
            self._node.scheduled.make_schedule(due_ms, hold_if_answered=False),
            SeenRows(seq, max(self.notes(customer), default=0), held),
            closes_case=done,
        )
        self._write(drafting.send, change, sending)

    def undo_letter(self, author: str, written_ms: int) -> None:
        self._write(drafting.undo, self._make_change(author, written_ms))

    def _make_change(self, author: str, written_ms: int) -> drafting.Change:
        viewer = self._node.settings.teams.viewer_for(author)
        return drafting.Change(author, author, viewer, f"m{written_ms}", "tab.1")

    def forward(self, author: str, customer: str) -> str:
        """Return the new conversation."""
        route = ReplyRoute("mailbox-a", "c@d")
        letter = HeldLetter(kind="forward", route=route, to=route.to, thread=str(self.now_ms))
        return self._send_letter(author, customer, "For you.", letter, None).message.conversation

    def _send_letter(self, author, customer, text, letter, schedule):
        draft = make_draft(Send(text, author, customer, f"m{self.now_ms}"), self._identity(author))
        return self._run(self._letters.send(draft, letter, schedule))

    def answer_forward(self, forward: str) -> None:
        self._in_transaction(handovers.answer_forward, forward)

    def reply_separately(self, customer: str, other: str) -> None:
        self._in_transaction(separate_replies.record, customer, other)

    def import_question(self, customer: str, text: str, asked_ms: int) -> None:
        waiting = history(customer, asked_ms, text, team="sales")
        self._write(move_in, waiting, config=self._node.settings.config)

    def ask_for_person(self, customer: str) -> int:
        request = Send("A person", customer, DESK, route=Route(team="sales"), wants_person=True)
        return self._run(self._node.scheduled.send(request, self._identity(customer))).message.seq

    def report_sign_in(self, customer: str) -> None:
        self._write(visitor_sign_in.record, customer)

    def offer_article(self, customer: str) -> None:
        if asked := self._read(self_service.read_questions, customer):
            self._write(self_service.record_offer, customer, asked, ["Tracking"])

    def report_help(self, customer: str, *, fits: bool) -> None:
        asked = self._read(self_service.read_questions, customer) if fits else None
        self._write(self_service.record_help, customer, "Tracking", asked)

    def is_interim(self, customer: str, seq: int) -> bool:
        return bool(self._read(earlier_texts.get_message, customer, seq).is_interim)

    def took_channel(self, customer: str, seq: int) -> bool:
        return bool(self._read(routes.find_for_answers, customer, [seq]))

    def receive_mail(self, customer: str, text: str) -> int:
        """Store a message as a channel does, so that the next answers go there; return its seq."""
        request = Send(text, customer, DESK, f"email:{self.now_ms}", route=Route(team="sales"))
        draft, route = make_draft(request, self._identity(customer)), ReplyRoute("mailbox-a", "a@b")

        def receive(transactions) -> int:
            with transactions.write() as now_ms:
                (stored,) = self._store.append_in_transaction(now_ms, [draft])
                routes.add(transactions.database, now_ms, customer, stored.message.seq, route)
            if stored.is_confirmation:
                bot_work.close_confirmed(transactions, customer)
            return stored.message.seq

        self._write(customer_profile.update, customer, {"email": route.to})
        return self._write(receive)

    def review_scheduled(self) -> None:
        """Treat the scheduled messages as after a restore."""

        def request(transactions) -> None:
            with transactions.write():
                scheduled_review.request(transactions.database)

        self._write(request)
        self._run(self._node.scheduled.recover())

    def release(self, author: str, written_ms: int) -> int:
        release = self._node.scheduled.release(self._identity(author), f"m{written_ms}")
        return self._run(release).message.seq

    def cancel(self, author: str, written_ms: int) -> None:
        self._run(self._node.scheduled.cancel(self._identity(author), f"m{written_ms}"))

    def edit(self, author: str, customer: str, seq: int, text: str | None) -> None:
        self._run(self._node.edits.change(self._identity(author), customer, seq, text))

    def fail_delivery(self, customer: str, *seqs: int) -> None:
        failed = DeliveryState.FAILED
        results = [delivery_states.DeliveryResult(seq, failed, "refused") for seq in seqs]
        self._write(delivery_states.record, customer, "email", results)

    def lose_confirmation(self, customer: str, seq: int) -> None:
        result = delivery_states.DeliveryResult(seq, DeliveryState.UNKNOWN)
        self._write(delivery_states.record, customer, "email", [result])

    def confirm_arrival(self, customer: str, seq: int) -> None:
        self._write(delivery_states.confirm_arrival, customer, UNRESTRICTED, [seq])

    def fail_change(self, customer: str) -> None:
        self._write(cases.handle, customer, case_events.AnswerNotChanged())

    def bounce(self, customer: str, seq: int, *, is_outdated: bool = False) -> None:
        """Receive a bounce for an answer's last attempt, or for the one before it."""
        (state,) = self._read(delivery_states.read_by_seq, customer, "email", [seq]).values()
        attempts = {seq: state.attempts - is_outdated}
        sent = sent_mails.SentMail("key", customer, "a", "a@b", attempts=attempts)

        def receive(transactions) -> None:
            with transactions.write() as now_ms:
                mail = Mail(identity="", kind=MailKind.BOUNCE)
                sent_mails.apply_report(transactions, now_ms, sent, mail)

        self._write(receive)

    def resend(self, customer: str, seqs: list[int]) -> None:
        """Queue the failed answers again, as an agent's retry does."""
        self._write(channel_answers.queue_again, customer, UNRESTRICTED, seqs)
        self._write(answer_mails.queue_now, customer, 0, again=True)

    def confirm_delivery(self, customer: str, seqs: list[int]) -> None:
        results = [delivery_states.DeliveryResult(seq, DeliveryState.SENT) for seq in seqs]
        self._write(delivery_states.record, customer, "email", results)

    def type(self, agent: str, customer: str) -> None:
        async def send_event() -> None:
            others = asyncio.all_tasks()
            self._node.typing.on_typing(self._sessions[agent], Typing(True, True, customer))
            await asyncio.gather(*asyncio.all_tasks() - others)

        self._run(send_event())

    # Cases.

    def act(self, agent: str, customer: str, action: str, **fields) -> None:
        """Apply an action, named by its class in `case_events`, to an up-to-date assignee."""
        event = getattr(case_events, action)
        if "seen" in event.__struct_fields__:
            fields["seen"] = self.views()[customer].assignee
        fields["request_id"] = f"a{len(self.actions)}"
        row = self._read(topics.find_conversation, customer)
        fields["seen_version"] = row.case_version if row else None
        request = event(Author(agent, agent), **fields)
        self._run(self._node.cases.act(self._identity(agent), customer, request))
        if (agent, action) != (BOT, "Take"):  # a bot repeats that to get more time
            self.actions.append((customer, request))

    def act_without_seq(self, agent: str, customer: str, act: str, **fields) -> None:
        """Apply a request of the REST API."""
        event = CaseActionRequest(CaseAction(act), **fields).to_event(Author(agent, agent), {})
        self._run(self._node.cases.act(self._identity(agent), customer, event))

    def repeat(self, customer: str, action: case_events.Action, *, is_late: bool) -> None:
        """Send an action again. A late one is another request, made at the same version."""
        if is_late:
            action = replace(action, request_id="late")
        with contextlib.suppress(repeats.AlreadyApplied):
            self._run(self._node.cases.act(self._identity(action.by.account), customer, action))

    def case(self, customer: str):
        return self._read(case_entries.read_case, customer)

    def is_shown_as_blocked(self, customer: str) -> bool | None:
        """Return None if retention has deleted the conversation."""
        row = self._read(topics.find_conversation, customer)
        return None if row is None else self.case(customer).blocked is True

    def close_duplicate(self, agent: str, customer: str, target: str, seq: int) -> None:
        action, viewer = (
            case_events.Close(Author(agent, agent), seq),
            self._node.settings.teams.viewer_for(agent),
        )
        self._write(duplicates.close, customer, target, action, viewer)

    def continue_chat(self, chat: str, new: str) -> None:
        self._in_transaction(handovers.continue_chat, chat, new)

    def redirect(self, agent: str, old: str, new: str, seq: int) -> None:
        self._in_transaction(
            handovers.redirect, old, new, case_events.Close(Author(agent, agent), seq), seq
        )

    def _in_transaction(self, function, *args) -> None:
        def run(transactions) -> None:
            with transactions.write() as now_ms:
                function(transactions, now_ms, *args)

        self._write(run)

    def waiting_since(self, customer: str) -> int | None:
        return self._read(topics.find_conversation, customer).waiting_since

    def wait_durations(self) -> list[int]:
        wait = EndedWaitTable
        return [ms for (ms,) in self._read(fetch_rows, wait.select(wait.ended_at - wait.since))]

    def note(self, agent: str, customer: str) -> None:
        self._run(self._node.cases.note(self._identity(agent), customer, "A note.", None))

    def distribute(self, assignee: str | None) -> None:
        self._run(self._assigner.distribute(self._identity(ADMIN), assignee, dry_run=False))

    def hand_over_all(self, assignee: str, *to: str) -> None:
        self._run(self._assigner.hand_over(self._identity(ADMIN), assignee, set(to), dry_run=False))

    def rate(self, customer: str, rating: str, seq: int | None = None) -> None:
        """Rate in the chat, or with ``seq`` in the e-mail that has this answer."""
        self._write(cases.rate, customer, Rating(rating), "", seq)

    # Accounts, teams and settings.

    def set_account(self, agent: str, state: str) -> None:
        """Make an account an "agent" or an "auditor", or "disabled"."""
        if state == "disabled":
            self._write(accounts.disable_user, agent)
        else:
            self._write(accounts.enable_user, agent)
            self._write(accounts.set_role, agent, Role.AGENT, auditor=state == "auditor")
        self._run(self._node.settings.reload())

    def set_member(self, team: str, agent: str, *, member: bool) -> None:
        self._write(memberships.set_member, team, agent, member=member)
        self._run(self._node.settings.reload())

    def configure(self, cards: dict[str, dict]) -> None:
        values = {CardId(*name.split("/")): card for name, card in cards.items()}
        self._write(editing.change_all, self._editor(), values)
        self._run(self._node.settings.reload())

    def delete_team(self, team: str) -> None:
        self._write(editing.delete, self._editor(), CardId("team", team))
        self._run(self._node.settings.reload())

    def _editor(self) -> editing.Editor:
        return editing.Editor(self._node.settings.sources, ADMIN, "")

    def set_presence(self, agent: str, presence: str) -> None:
        """Make an agent "here" or "away", or "gone", which closes their desk."""
        self._run(self._set_presence(agent, presence))

    async def _set_presence(self, agent: str, presence: str) -> None:
        node = self._node
        if agent in self._sessions:
            node.close(self._sessions.pop(agent))
        if presence != "gone":
            self._sessions[agent] = (await node.enter(agent, agent=True)).session
        node.availability.set_connected_agents(sorted(self._sessions))
        await node.availability.set_away(agent, away=presence == "away")

    # Timers.

    def correct_clock(self) -> None:
        self.fast_ms = 0
        for declared in stored_times.CORE:
            self._write(stored_times.repair, declared)

    def run_job(self, name: str) -> bool:
        """Run a job until it has no more work; return whether it had any."""
        if name == "retention":
            self._write(believe)
        work = self._deliver() if name == "delivery" else self._finish(self._jobs[name])
        try:
            return self._run(work)
        except Refused as refused:  # a node would log it, and pause the job
            raise AssertionError(f"the job {name!r} failed") from refused

    def has_work(self, name: str) -> bool:
        return self._run(self._jobs[name].is_due())

    async def _deliver(self) -> bool:
        poll = self._node.scheduled.recheck._work
        is_due = await self._store.seconds_until_scheduled(1) <= 0
        await poll()
        while await self._store.seconds_until_scheduled(1) <= 0:
            await poll()  # deletes the delivered rows, and holds answers
        return is_due

    async def _finish(self, job) -> bool:
        for steps in range(MAX_JOB_STEPS):
            if not await job.is_due():
                return steps > 0
            await job.step()
        raise AssertionError(f"the job {job.name!r} never finishes")

    # What the team sees.

    def views(self) -> dict[str, View]:
        def read(database):
            page = {"before": None, "limit": 100}
            waiting = conversation_lists.list_waiting(database, **page)
            return conversations.changed_since(database, 0, 100), waiting

        states, heads = self._read(read)
        waiting = {head.conversation for head in heads}
        return {
            state.conversation: View(
                state.conversation in waiting,
                state.case.status is Status.DONE,
                state.case.snoozed,
                state.case.urgent,
                state.case.assignee,
                state.case.team,
                state.last_seq,
            )
            for state in states
        }

    def turn(self, customer: str) -> TurnView:
        def read(database) -> TurnView:
            if (row := topics.find_conversation(database, customer)) is None:
                return TurnView()
            page = {"before": None, "limit": 100, "conditions": [bot_work.is_reserved(self.now_ms)]}
            reserved = conversation_lists.list_waiting(database, **page)
            return TurnView(
                case_entries.read_case(database, customer).for_person is True,
                customer in [head.conversation for head in reserved],
                row.bot_until or 0,
                row.waiting_since or 0,
            )

        return self._read(read)

    def messages(self, customer: str, after_seq: int = 0) -> dict[int, str]:
        page = self._read(conversations.read_page, customer, after=after_seq)
        return {message.seq: message.msg for message in page.messages}

    def notes(self, customer: str) -> dict[int, str]:
        return {entry.id: entry.msg for entry in self._read(case_entries.list_entries, customer)}

    def may_read(self, user: str, customer: str) -> bool:
        teams = self._node.settings.teams
        return self._run(may_access(self._store, teams.viewer_for(user), customer))

    def rung_entries(self, user: str) -> set[int]:
        """Return the ids of the entries that are unread in a user's bell."""
        items = self._read(bell.list_items, self._node.settings.teams.viewer_for(user))
        return {item.entry for item in items if not item.read}

    def junk_times(self) -> set[tuple[str, int]]:
        """Return the customer and time of each ended wait and rating that counts as junk."""
        times = set()
        for source in sources.ended_waits(), sources.ratings():
            query = source.query.select(ConversationTable.customer, source.timestamp)
            times.update(self._read(fetch_rows, query.where(source.is_junk)))
        return times

    def statistics(self, agent: str | None = None) -> statistics.StatisticsReport:
        today = datetime.datetime.fromtimestamp(self.now_ms / 1000, datetime.UTC).date()
        days = days_between(START.date(), today, zoneinfo.ZoneInfo("UTC"))
        return self._read(read_report, days, self.now_ms, ReportScope(agent=agent))
