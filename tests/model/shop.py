"""The product beside the model's records, and the timed jobs that change both."""

import collections

from tests.model import checks
from tests.model.checks import require
from tests.model.driver import ADMIN, Driver
from tests.model.record import DAY_MS, Message, Record, Scheduled

AGENTS = ("anna", "ben")
RETENTION_DAYS = 2
HOLD_MS = 7 * DAY_MS


class ShopModel:
    """A shop on the empty database at ``url``; ``accepted`` counts the events that took place."""

    def __init__(self, url: str, accepted: collections.Counter[str] | None) -> None:
        self.accepted = collections.Counter() if accepted is None else accepted
        self.product = Driver(url, AGENTS)
        self.records = {"zoe": Record(), "yan": Record()}
        self.staff = dict.fromkeys((*AGENTS, ADMIN), "agent")  # or "auditor", or "disabled"

    @property
    def now_ms(self) -> int:
        return self.product.now_ms

    def note_answer(self, customer: str, answer: Message) -> None:
        record = self.records[customer]
        answer.took_channel = self.product.took_channel(customer, answer.seq)
        record.answer(answer)
        if not record.is_snoozed and self.product.views()[customer].is_snoozed:
            # The message that ended a snooze was answered at once, so its reminder is due now.
            record.snoozed_until_ms = self.now_ms

    def advance(self, ms: int) -> None:
        """Move the clock, and deliver scheduled answers on time, as any running node does."""
        end_ms = self.now_ms + ms
        due_times = [s.due_ms for record in self.records.values() for s in record.scheduled]
        for due_ms in sorted(ms for ms in due_times if ms <= end_ms):
            self.product.now_ms = max(self.now_ms, due_ms)
            self.run_job("delivery")
        self.product.now_ms = max(self.now_ms, end_ms)

    def run_job(self, job: str) -> None:
        self.product.now_ms += 1
        before = self.product.views()
        has_run = self.product.run_job(job)
        self.accepted[job] += has_run
        after = self.product.views() if has_run else before
        for customer, record in self.records.items():
            old, new = before[customer], after[customer]
            record.held = [one for one in record.held if self.now_ms < one.due_ms + HOLD_MS]
            if job == "retention" and has_run:
                record.forget_before(self.now_ms - RETENTION_DAYS * DAY_MS)
                if record.may_expire and new.is_done:
                    record.is_done, record.chosen_assignee = True, None
                    record.turn.end_topic()
                    continue
            checks.check_timer(job, record, old, new, self.now_ms, self.staff)
            if old.assignee != new.assignee:
                if job == "release":
                    record.lose_assignee(self.now_ms, old.assignee)
                record.handover = None
            if job == "delivery":
                self._check_deliveries(customer, old.last_seq)
            elif job == "snooze" and record.is_snoozed and record.snoozed_until_ms <= self.now_ms:
                record.snoozed_until_ms, record.woken_ms = None, self.now_ms
            elif job == "closing" and new.is_done and not old.is_done:
                record.close(self.now_ms, None)

    def restore(self, outage_ms: int) -> None:
        self.product.now_ms += outage_ms
        self.product.review_scheduled()
        for customer, record in self.records.items():
            for answer in list(record.scheduled):
                if answer.is_letter or answer.due_ms <= self.now_ms:
                    record.scheduled.remove(answer)
                    self._check_trace(customer, answer)
                else:
                    self._check_note(customer, answer, [answer.author])
        self.run_job("delivery")

    def _check_deliveries(self, customer: str, after_seq: int) -> None:
        """Check that each answer that is due was sent once, or else left a trace."""
        record = self.records[customer]
        due = [answer for answer in record.scheduled if answer.due_ms <= self.now_ms]
        sent = self.product.messages(customer, after_seq)
        for answer in sorted(due, key=lambda answer: answer.due_ms):
            record.scheduled.remove(answer)
            seq = next((seq for seq, text in sent.items() if text == answer.text), None)
            if record.is_overtaken(answer):
                require(seq is None, "a customer is answered twice", answer)
                self._check_note(customer, answer, [answer.author])
                record.drop_scheduled(self.now_ms, answer, is_cancelled=True)
                record.held.append(answer)
                continue
            if seq is None:
                self._check_trace(customer, answer)
            else:
                del sent[seq]
                self.note_answer(
                    customer, Message(seq, "answer", answer.author, self.now_ms, answer.written_ms)
                )
                if answer.is_letter:
                    record.send_letter(answer)
            is_stopped = record.is_blocked and not answer.is_letter
            may_send = self.staff[answer.author] != "disabled" and not is_stopped
            require(may_send == (seq is not None), "wrong delivery", answer, f"seq {seq}")
        require(not sent, "an answer was sent early, twice, or after it was cancelled", sent)

    def _check_note(self, customer: str, answer: Scheduled, readers: list[str]) -> None:
        notes = {
            entry for entry, text in self.product.notes(customer).items() if answer.text in text
        }
        require(notes, "a scheduled answer vanished", answer)
        rung = (self.product.rung_entries(user) for user in readers)
        if any(
            self.staff[one] == "agent" and self.product.may_read(one, customer) for one in readers
        ):
            require(notes & set().union(*rung), "no bell rang for an unsent answer", answer)

    def _check_trace(self, customer: str, answer: Scheduled) -> None:
        self._check_note(customer, answer, list(self.staff))
        record = self.records[customer]
        record.drop_scheduled(self.now_ms, answer)
        if not record.is_waiting:
            record.start_wait(self.now_ms)
