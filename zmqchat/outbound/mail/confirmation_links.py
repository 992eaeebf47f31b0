"""Sends one link to each unconfirmed address of the team, as soon as mail works.

The link works only for its signed-in owner. So it is useless to a stranger, and may be sent through
a mailbox that files a copy.
"""

import logging
from collections.abc import Callable

from zmqchat.outbound.mail.staff_mail import StaffMailer
from zmqchat.protocol.tokens import Purpose, Tokens, UserToken
from zmqchat.settings.live import LiveSettings
from zmqchat.store.accounts import accounts, confirmations
from zmqchat.store.database import Store
from zmqchat.store.db.health import clean_cause
from zmqchat.store.db.records import AccountRecord
from zmqchat.store.jobs import restore_hold
from zmqchat.store.notifications import alert_preferences
from zmqchat.store.outbound import event_queue
from zmqchat.tasks import PeriodicTask

log = logging.getLogger(__name__)

CONFIRMATION_PATH = "/sign-in#confirm="
CONFIRMATION_DAYS = 30
RETRY_INTERVAL_S = 300.0


class ConfirmationLinks:
    """Wake `task` after an address or the mail server has changed."""

    def __init__(
        self,
        settings: LiveSettings,
        store: Store,
        mailer: StaffMailer,
        tokens: Tokens,
        now_ms: Callable[[], int],
    ) -> None:
        self._settings = settings
        self._store = store
        self._mailer = mailer
        self._tokens = tokens
        self._now_ms = now_ms
        self.task = PeriodicTask(
            "send address confirmation links",
            self._send_due,
            lambda: RETRY_INTERVAL_S,
            is_needed=lambda: mailer.can_send and settings.config.auth.mode != "open",
        )

    async def _send_due(self) -> None:
        for account in await self._store.read(confirmations.list_due):
            if await self._store.read(restore_hold.is_held):
                return
            if await self._store.write(confirmations.mark_sent, account):
                is_finished = False
                try:
                    is_finished = await self._send(account)
                finally:  # also if the node stops meanwhile
                    if not is_finished:
                        await self._store.write(confirmations.mark_unsent, account)

    async def _send(self, account: AccountRecord) -> bool:
        """Return False if a later attempt may succeed."""
        store, name = self._store, account.name
        language = (await store.read(alert_preferences.get, name)).language
        result = await self._mailer.send_confirmation(
            account.email,
            CONFIRMATION_PATH + self._make_token(account),
            language or self._settings.config.alerts.language,
            CONFIRMATION_DAYS,
        )
        if result.reply.ok:
            return True
        problem = clean_cause(result.reply.summary) or "no response"
        if not result.rejects_recipient:
            log.warning("cannot send the confirmation e-mail to %s, will retry: %s", name, problem)
            return False
        log.warning("cannot send the confirmation e-mail to %s, giving up: %s", name, problem)
        await store.write(event_queue.audit_dropped_mail, name, f"confirmation: {problem}")
        return True

    def _make_token(self, account: AccountRecord) -> str:
        now_s = self._now_ms() // 1000
        expiry_s, address_hash = (
            now_s + CONFIRMATION_DAYS * 86400,
            accounts.link_hash(account.email),
        )
        token = UserToken(account.name, "", "", now_s, expiry_s, jti=address_hash)
        return self._tokens.make(Purpose.CONFIRM_ADDRESS, token)
