"""Alerts the admins about lasting problems.

These alerts bypass the event queue, and need no write, so that they also leave while the disk is
full. A node that dies right after sending one repeats it.
"""

import asyncio
import contextlib
import logging

from zmqchat.errors import StoreUnavailable
from zmqchat.features.alerts.delivery import AlertDelivery
from zmqchat.features.alerts.problems import queries, rules
from zmqchat.features.alerts.problems.election import is_elected
from zmqchat.features.alerts.problems.notice import ProblemNotice, name_problem
from zmqchat.features.alerts.problems.recipients import ProblemRecipient, list_recipients
from zmqchat.i18n.translator import StaffTranslator
from zmqchat.store.notifications.notifications import Medium
from zmqchat.tasks import PeriodicTask
from zmqchat.web.rest.services import Services

log = logging.getLogger(__name__)

INTERVAL_S = 60.0
RETRY_MS = 10 * 60_000


class ProblemAlerter:
    """Sends what `rules` finds due, to each recipient independently."""

    def __init__(self, services: Services) -> None:
        self.task = PeriodicTask(
            "alert the admins about problems",
            lambda: self.check(services.clock.now_ms()),
            lambda: INTERVAL_S,
            is_needed=lambda: services.config.alerts.problems,
        )
        self._services = services
        self._unsaved: rules.Incidents | None = None
        self._retry_ms: dict[str, int] = {}  # by recipient

    async def check(self, now_ms: int) -> None:
        services, store, config = self._services, self._services.store, self._services.config
        if not is_elected(services):
            self._unsaved = None
            return
        report = await services.monitor.health.read()
        problems = {queries.make_key(*one.service.id): one for one in report.serious_problems}
        stored = await store.read(queries.read)
        if report.restore_hold or not (problems or stored or self._unsaved):
            return
        recipients = await store.read(list_recipients, config, now_ms)
        names = {key: name_problem(one) for key, one in problems.items()}
        known = stored if self._unsaved is None else self._unsaved
        incidents = self._unsaved = rules.observe(known, names, recipients, now_ms)
        self._retry_ms = {
            key: at_ms for key, at_ms in self._retry_ms.items() if 0 < at_ms - now_ms <= RETRY_MS
        }

        async def alert(key: str, to: ProblemRecipient) -> None:
            due = rules.find_due(incidents, key, now_ms)
            if due is None or to.is_paused or key in self._retry_ms:
                return
            t = StaffTranslator(to.language, config.alerts.language, custom=config.phrases)
            # A short message has room for only a few, so the newest come first.
            lasting = sorted(due.lasting, key=lambda one: -incidents[one].changed_ms)
            over = [incidents[one].name for one in due.over]
            if await self._send(to, ProblemNotice([problems[one] for one in lasting], over, t)):
                rules.mark_sent(incidents, key, due, now_ms)
            else:
                self._retry_ms[key] = now_ms + RETRY_MS

        await asyncio.gather(*(alert(key, to) for key, to in recipients.items()))
        with contextlib.suppress(StoreUnavailable):  # the next check stores them
            if incidents != stored:
                await store.write(queries.replace, incidents)
            self._unsaved = None

    async def _send(self, to: ProblemRecipient, notice: ProblemNotice) -> bool:
        delivery = self._services.component(AlertDelivery)
        url = self._services.outbound.mailer.base_url
        try:
            if to.medium is Medium.MAIL:
                return await delivery.mail.send_now(to.target, notice.as_mail(url), notice.t)
            if to.medium is Medium.PUSH:
                return await delivery.push.send_now(to.target, notice.as_push())
            return await delivery.group_chats.send_now(to.target, notice.as_group_chat(url))
        except StoreUnavailable:
            return False
        except Exception:  # a bug must not keep the alert from the other recipients
            log.exception("problem alerts: unexpected error, will retry")
            return False
