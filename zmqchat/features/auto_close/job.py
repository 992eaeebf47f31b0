"""Automatic closing: a timed job that reminds inactive customers, then closes their cases.

The job stores no state apart from the reminder message. It sends the reminder or closes the case
only if the conversation is unchanged since it was read. Each step therefore happens once, and a new
message from the customer always keeps the case open.

If a channel does not allow the reminder, or the customer has never asked anything, the case is
closed without one, after both delays.
"""

import contextlib
import functools
from collections.abc import Callable

from zmqchat.chat.chat import Chat
from zmqchat.errors import Refused
from zmqchat.i18n.catalogues import choose_text
from zmqchat.i18n.translator import Translator
from zmqchat.protocol.names import get_customer_site
from zmqchat.settings.live import LiveSettings
from zmqchat.store.cases import askers, cases, closing
from zmqchat.store.cases.case_events import CloseInactive
from zmqchat.store.cases.case_rules import is_typing
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR
from zmqchat.store.cases.closing import InactiveCase
from zmqchat.store.channels import allowance, threads
from zmqchat.store.database import Store
from zmqchat.store.db.records import Draft
from zmqchat.store.jobs import restore_hold
from zmqchat.store.jobs.timed_worker import TimedJob
from zmqchat.store.messages import customer_profile

MAX_CHECK_INTERVAL_S = 60
CHECKS_PER_DELAY = 10  # checks per reminder delay or closing delay, whichever is shorter
# Steps that are overdue by more than this are skipped, so that a backlog of old conversations does
# not cause a flood of reminders.
MAX_REMINDER_LAG_MS = 3_600_000
MAX_CLOSING_LAG_MS = cases.WEEK_MS


class AutoCloser:
    """Reminds inactive customers, and then closes their conversations."""

    def __init__(
        self,
        settings: LiveSettings,
        store: Store,
        chat: Chat,
        now_ms: Callable[[], int],
    ) -> None:
        self.job = TimedJob("automatic closing", self._plan, self._apply)
        self._settings = settings
        self._store = store
        self._delivery = chat.delivery
        self._cases = chat.cases
        self._now_ms = now_ms
        self._checked_at_ms = 0
        self._to_remind: list[InactiveCase] = []
        self._to_close: list[InactiveCase] = []

    async def _plan(self) -> bool:
        settings, now_ms = self._settings.config.desk.auto_close, self._now_ms()
        shortest_s = min(settings.remind_after_s, settings.close_after_s)
        interval_ms = 1000 * min(MAX_CHECK_INTERVAL_S, shortest_s / CHECKS_PER_DELAY)
        if not settings.enabled or abs(now_ms - self._checked_at_ms) < interval_ms:
            return False
        self._checked_at_ms = now_ms
        find = functools.partial(closing.find_inactive, stays_open=threads.has_skipped_mail)
        read, messengers = self._store.read, self._store.messengers
        is_barred = allowance.has_bot_obstacle(messengers, now_ms) | ~askers.is_asker()
        due_ms = now_ms - settings.remind_after_s * 1000
        self._to_remind = await read(
            find, due_ms - MAX_REMINDER_LAG_MS, due_ms, ~is_barred, is_reminded=False
        )
        due_ms = now_ms - settings.close_after_s * 1000
        self._to_close = await read(find, due_ms - MAX_CLOSING_LAG_MS, due_ms, is_reminded=True)
        due_ms -= settings.remind_after_s * 1000
        self._to_close += await read(
            find, due_ms - MAX_CLOSING_LAG_MS, due_ms, is_barred, is_reminded=False
        )
        return bool(self._to_remind or self._to_close) and not await read(restore_hold.is_held)

    async def _apply(self) -> None:
        for action, due in ((self._remind, self._to_remind), (self._close, self._to_close)):
            for case in due:
                if is_typing(case.typed_at, self._now_ms()):
                    continue
                with contextlib.suppress(Refused):  # the conversation has changed
                    await action(case)
                    self._checked_at_ms = 0  # more cases may be due

    async def _remind(self, case: InactiveCase) -> None:
        customer = case.conversation
        draft = Draft(
            conversation=customer,
            author=SYSTEM_AUTHOR.account,
            by_desk=True,
            sender=self._settings.config.support.account,
            receiver=customer,
            agent=None,
            msg=await self._reminder_text(customer),
            client_id=None,
            assigns_case=False,
            requires=case.revision,
        )
        await self._delivery.store(draft)

    async def _reminder_text(self, customer: str) -> str:
        """Return the admin's text in the customer's or site's language, or the built-in text."""
        config = self._settings.config
        visit = (await self._store.read(customer_profile.find, customer)).visit
        site = get_customer_site(customer) or visit.site
        language_tags = [visit.used_language, *config.site_languages(site)]
        if text := choose_text(config.desk.auto_close.reminder, language_tags):
            return text
        return Translator(*language_tags, custom=config.phrases)("chat.reminder")

    async def _close(self, case: InactiveCase) -> None:
        event = CloseInactive(case.revision)
        if update := await self._store.write(cases.handle, case.conversation, event):
            self._cases.publish(case.conversation, *update)
