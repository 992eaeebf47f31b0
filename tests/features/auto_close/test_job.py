"""Automatic closing, with the real store in simulated time."""

import contextlib
from types import SimpleNamespace

import msgspec
import pytest

from tests.store.stores import change_rules, draft, one_batch, opened, send
from tests.support.messengers.customers import add_customer
from zmqchat.config import Config
from zmqchat.errors import Refused
from zmqchat.features.auto_close.job import AutoCloser
from zmqchat.i18n.translator import Translator
from zmqchat.protocol.channels import Capabilities
from zmqchat.protocol.customer_profile import Visit
from zmqchat.store.accounts import bots
from zmqchat.store.cases import cases, closing
from zmqchat.store.cases.case_events import Close, MarkUnanswered, MarkUrgent, Snooze
from zmqchat.store.cases.case_state import Author
from zmqchat.store.jobs import restore_hold
from zmqchat.store.messages import customer_profile

ANNA = Author("anna", "Anna")
DELAY_S = 600


class ClosingShop:
    """Stores the job's writes, and records them in place of the chat."""

    def __init__(self):
        self.now_ms = 10**12
        self.log = []  # (customer, reminder text or closing reason)

    def start_job(self, **options):
        section = {"enabled": True, "remind_after_s": DELAY_S, "close_after_s": DELAY_S} | options
        config = msgspec.convert({"nodes": [], "desk": {"auto_close": section}}, Config)
        chat = SimpleNamespace(delivery=SimpleNamespace(store=self.deliver), cases=self)
        settings = SimpleNamespace(config=config)
        return AutoCloser(settings, self.store, chat, lambda: self.now_ms).job

    async def deliver(self, message):
        if isinstance(outcome := await send(self.store, message), Refused):
            raise outcome
        self.log.append((message.conversation, message.msg))

    def publish(self, conversation, case, entry):
        assert case.status == "done"
        self.log.append((conversation, entry.reason))

    async def answer(self, *customers):
        for name in customers:
            await send(self.store, draft(name, "hello"))
            await send(self.store, draft(name, "which order?", agent="anna"))

    async def after(self, seconds, meanwhile=None, **options):
        """Let two nodes plan the same step, then apply both plans, as after a lost lease."""
        self.now_ms += seconds * 1000 + 100
        self.log = []
        jobs = [self.start_job(**options) for _ in range(2)]
        due = [job for job in jobs if await job.is_due()]
        if meanwhile is not None:
            assert due
            await send(self.store, meanwhile)
        for job in due:
            await job.step()
        return sorted(self.log)


@contextlib.asynccontextmanager
async def closing_shop(db):
    shop = ClosingShop()
    async with opened(db, clock=lambda: shop.now_ms) as shop.store:
        yield shop


async def test_only_a_silent_customer_is_reminded_and_closed_once(db):
    async with closing_shop(db) as shop:
        await shop.answer("backlog")
        assert await shop.after(DELAY_S, enabled=False) == []
        shop.now_ms += 86_400_000
        await shop.answer("silent", "waiting", "snoozed", "done", "urgent")
        await shop.store.write(cases.act, "waiting", MarkUnanswered(ANNA))
        await shop.store.write(cases.act, "snoozed", Snooze(ANNA, None))
        await shop.store.write(cases.act, "done", Close(ANNA))
        await shop.store.write(cases.act, "urgent", MarkUrgent(ANNA))
        await shop.answer("urgent")
        for expected in (Translator("en")("chat.reminder"), "inactive"):
            assert await shop.after(DELAY_S - 1) == []
            assert await shop.after(1) == [("silent", expected)]
        assert await shop.after(DELAY_S) == []


@pytest.mark.parametrize("is_reminded", [False, True])
async def test_message_at_the_last_moment_keeps_the_customer_waiting(db, is_reminded):
    async with closing_shop(db) as shop:
        await shop.answer("zoe")
        if is_reminded:
            assert await shop.after(DELAY_S)
        assert await shop.after(DELAY_S, meanwhile=draft("zoe", "order 4471")) == []
        assert db.run("SELECT is_done, waiting_since FROM conversation") == [(0, shop.now_ms)]


async def test_reminder_yields_to_a_message_in_the_same_batch(db):
    async with closing_shop(db) as shop:
        await shop.answer("zoe")
        (case,) = await shop.store.read(closing.find_inactive, 0, 2**60, is_reminded=False)
        reminder = msgspec.structs.replace(draft("zoe", "hi", agent="a"), requires=case.revision)
        async with one_batch(shop.store, db):
            send(shop.store, draft("zoe", "order 4471"))
            outcome = send(shop.store, reminder)
        assert isinstance(await outcome, Refused)


async def test_reminders_wait_for_a_restore_and_use_the_customers_language(db):
    async with closing_shop(db) as shop:
        for tag in ("de-CH", "zh-CN"):
            await shop.answer(tag)
            await shop.store.write(customer_profile.update, tag, {"visit": Visit(language=tag)})
        await shop.store.write(restore_hold.begin)
        assert await shop.after(DELAY_S) == []
        await shop.store.write(restore_hold.confirm, "anna")
        sent = await shop.after(1, reminder={"de": "Noch da?"})
        assert sent == [("de-CH", "Noch da?"), ("zh-CN", Translator("zh")("chat.reminder"))]


async def test_case_closes_without_a_reminder_that_its_messenger_does_not_allow(db, monkeypatch):
    async with closing_shop(db) as shop:
        change_rules(
            shop.store,
            messengers={
                "costly": Capabilities(automatic=False),
                "short": Capabilities(window_s=DELAY_S),
                "scarce": Capabilities(quota=1),
                "free": Capabilities(),
            },
        )
        names = [await shop.store.write(add_customer, key, "1") for key in shop.store.messengers]
        await shop.answer(*names)
        monkeypatch.setattr(closing, "MAX_CASES_PER_STEP", 3)  # the others must not fill the step
        assert await shop.after(DELAY_S) == [(names[-1], Translator("en")("chat.reminder"))]
        assert await shop.after(DELAY_S - 1) == []
        assert await shop.after(1) == sorted((name, "inactive") for name in names)


async def test_a_customer_who_never_wrote_gets_no_reminder_and_no_mailed_rating(db):
    async with closing_shop(db) as shop:
        await send(shop.store, draft("u1", "your order has left", agent="anna"))
        assert await shop.after(DELAY_S) == []
        assert await shop.after(DELAY_S) == [("u1", "inactive")]
        assert not await shop.store.read(cases.awaits_rating, "u1", 1)


async def test_a_notice_delays_neither_the_reminder_nor_the_closing(db):
    def notify(customer):
        notice = draft(customer, "It has shipped.", agent="faq")
        return send(
            shop.store, msgspec.structs.replace(notice, is_interim=True, assigns_case=False)
        )

    async with closing_shop(db) as shop:
        await shop.store.write(bots.renew, "faq", None)
        await shop.answer("zoe")
        await notify("new")
        reminded = [("zoe", Translator("en")("chat.reminder"))]
        for expected in (reminded, [("new", "inactive"), ("zoe", "inactive")]):
            assert await shop.after(DELAY_S // 2) == []
            await notify("zoe")
            assert await shop.after(DELAY_S // 2) == expected
