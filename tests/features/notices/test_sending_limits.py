"""Notices at a provider that limits its e-mails, in simulated time."""

import contextlib
import time

import pytest

from tests.features.email.intake import shop as intake
from tests.features.notices.requests import TEXT, send
from tests.store.stores import draft, store_draft
from tests.support.mail_servers.accounts import text_of
from tests.support.smtp_sink import Sink
from tests.web.world import world
from zmqchat.config import Mail, MailboxConfig
from zmqchat.features.email.answers.channel import GATHER_MS
from zmqchat.outbound import gate
from zmqchat.store.db import believed_date
from zmqchat.store.messages import customer_profile, delivery_states
from zmqchat.store.outbound import backlog, sending_limits

pytestmark = pytest.mark.long

MINUTE_MS, HOUR_MS, DAY_MS = 60_000, 3_600_000, 86_400_000
DAILY = "550 5.4.5 Daily user sending limit exceeded"
PER_MINUTE = "450 4.4.2 Message submission rate has exceeded the configured limit"


class Provider(Sink):
    """Owns the clock. Unless that is frozen, time passes with each refused notice."""

    def __init__(self, per_minute, per_day):
        super().__init__()
        self.per_minute, self.per_day = per_minute, per_day
        self.now_ms = time.time_ns() // 10**6
        self.accepted, self.refused = [], []  # the time and the first line; the first line
        self.frozen_at = None  # a number of accepted e-mails

    @property
    def is_frozen(self):
        return len(self.accepted) == self.frozen_at

    @property
    def texts(self):
        return [text for _, text in self.accepted]

    def count(self, period_ms):
        return sum(at_ms > self.now_ms - period_ms for at_ms, _ in self.accepted)

    async def handle_DATA(self, server, session, envelope):  # noqa: N802 - aiosmtpd's name
        await super().handle_DATA(server, session, envelope)
        body = text_of(self.sent[-1].mail)
        text = next((one for one in ("Answer 1", "Answer 2", "Answer 3") if one in body), TEXT)
        is_day_over = self.count(DAY_MS) >= self.per_day
        if not is_day_over and self.count(MINUTE_MS) < self.per_minute:
            self.accepted.append((self.now_ms, text))
            return "250 taken"
        del self.sent[-1]
        self.refused.append(text)
        if text == TEXT and not self.is_frozen:
            self.now_ms += 30 * MINUTE_MS if is_day_over else 20_000
        return DAILY if is_day_over else PER_MINUTE


class LimitedShop(intake.IntakeShop):
    """``provider`` sends its mail."""

    async def add_customers(self, count):
        names = []
        for number in range(count):
            address = f"c{number}@home.example"
            await self.receive(mailbox=self.services.config.mailboxes[0], From=address)
            names.append(await self.customer(address))
        return names

    async def write_to_all(self, names):
        await send(self, names)
        self.provider.now_ms += GATHER_MS

    async def answer(self, customer, text):
        await store_draft(self.store, draft(customer, text, agent="anna"))  # no sign-in lasts
        self.provider.now_ms += GATHER_MS

    async def states(self, customer):
        reports = await self.store.read(delivery_states.list_reports, customer)
        return [f"{one.state} {one.reason or ''}".strip() for one in reports]

    async def run_until(self, is_done, step_ms=10 * MINUTE_MS):
        """Run the senders, and let time pass whenever they have nothing to do."""
        provider, outbound = self.provider, self.services.outbound
        idle_rounds = 0
        while not is_done():
            assert idle_rounds < 500, "nothing more is sent"
            is_idle = True
            for sender in outbound.senders:
                await self.node.jobs.run(sender.poll_task.name)
                is_idle &= not sender._in_flight
                await sender.flush()
            if is_idle and not is_done():
                provider.now_ms += step_ms
                idle_rounds += 1
                await outbound.channels.fail_stranded()

    async def wait(self, period_ms, step_ms=HOUR_MS):
        end_ms = self.provider.now_ms + period_ms
        await self.run_until(lambda: self.provider.now_ms >= end_ms, step_ms)


@contextlib.asynccontextmanager
async def limited_shop(folder, monkeypatch, per_minute, per_day):
    monkeypatch.setattr(gate, "MAX_PAUSE_S", 0.001)
    with Provider(per_minute, per_day) as provider:
        server, sender = f"127.0.0.1:{provider.port}", "support@shop.example"
        mail = Mail(server=server, security="none", sender=sender, after_s=0)
        settings = {"mail": mail, "mailboxes": [MailboxConfig("support", sender)]}
        async with world(folder, settings) as here:
            provider.now_ms = time.time_ns() // 10**6
            monkeypatch.setattr(time, "time_ns", lambda: provider.now_ms * 10**6)
            shop = LimitedShop(here)
            shop.provider = provider
            yield shop


async def test_500_notices_arrive_and_answers_take_the_next_free_place(tmp_path, monkeypatch):
    async with limited_shop(tmp_path, monkeypatch, 30, 300) as shop:
        provider = shop.provider
        ann, *names = await shop.add_customers(501)
        provider.frozen_at = 30
        await shop.write_to_all(names)
        await shop.run_until(lambda: provider.refused, 0)
        await shop.answer(ann, "Answer 1")
        await shop.run_until(lambda: "Answer 1" in provider.refused, 0)
        provider.frozen_at = None
        await shop.run_until(lambda: len(provider.accepted) == 300, 10_000)
        assert provider.texts.index("Answer 1") == 30
        (first_ms, _), *_, (last_ms, _) = provider.accepted
        assert last_ms - first_ms < HOUR_MS, "a limit per minute is no daily one"

        await shop.wait(20 * HOUR_MS)
        await shop.answer(ann, "Answer 2")
        await shop.run_until(lambda: len(provider.accepted) > 300)
        assert provider.texts[300] == "Answer 2"

        await shop.wait(12 * HOUR_MS)
        assert provider.texts[300:].count(TEXT) == 150
        await shop.answer(ann, "Answer 3")
        await shop.run_until(lambda: "Answer 3" in provider.texts, 0)

        await shop.run_until(lambda: provider.texts.count(TEXT) == 500, HOUR_MS)
        later = [at_ms for at_ms, text in provider.accepted[300:] if text == TEXT]
        assert all(b - a >= DAY_MS for a, b in zip(later, later[150:], strict=False))
        recipients = [to for one in provider.sent for to in one.recipients]
        assert (len(recipients), len(set(recipients))) == (503, 501)


async def test_an_answer_takes_the_notice_before_it_along(tmp_path, monkeypatch):
    monkeypatch.setattr(sending_limits, "MIN_DAILY_MAILS", 6)
    async with limited_shop(tmp_path, monkeypatch, 99, 6) as shop:
        provider, names = shop.provider, await shop.add_customers(12)
        await shop.write_to_all(names)
        await shop.wait(30 * HOUR_MS)
        assert len(provider.accepted) == 6 + 3
        held = [name for name in names if await shop.states(name) == ["queued unavailable"]]
        assert len(held) == 3
        await shop.answer(held[0], "Answer 1")
        await shop.run_until(lambda: "Answer 1" in provider.texts, 0)
        assert provider.texts[9:] == [TEXT, "Answer 1"]
        (queue,) = await shop.store.read(backlog.read_queues)
        assert (queue.due_at_ms, queue.failed_since_ms) == (None, None), "notices are not late"


@pytest.mark.parametrize("in_chat", [False, True])
async def test_health_names_the_limit_and_a_notice_fails_after_a_week(
    tmp_path, monkeypatch, in_chat
):
    async with limited_shop(tmp_path, monkeypatch, 99, 0) as shop:
        provider, outbound = shop.provider, shop.services.outbound
        if in_chat:
            await shop.call("/api/messages", {"msg": "Hello?"}, "ann")
            name = shop.here["ann"].user
            await shop.store.write(customer_profile.update, name, {"email": intake.ANN})
        else:
            (name,) = await shop.add_customers(1)
        await shop.write_to_all([name])
        await shop.run_until(lambda: provider.refused, 0)
        await shop.wait(1, 1)
        await shop.store.health.flush()
        services = await shop.call("/api/services")
        assert ("sending_limit", DAILY) in [(one["causeCode"], one["cause"]) for one in services]

        async def state_after(days):
            await shop.wait(days * DAY_MS, DAY_MS)
            await outbound.mail_sender._discard_expired()
            await outbound.mailer.fail_abandoned()
            return await shop.states(name)

        monkeypatch.setattr(believed_date, "MAX_STEP_MS", 99 * DAY_MS)
        assert await state_after(6) == ["queued unavailable"]
        assert await state_after(2) == ["failed unavailable"]
