"""A node's senders: those for the webhooks and e-mail in the settings, and those of features."""

import asyncio
from collections.abc import Callable
from typing import Any

from zmqchat.cluster.cluster import Cluster
from zmqchat.config.cards import CardId
from zmqchat.errors import ErrorCode, Refused
from zmqchat.jobs import Jobs
from zmqchat.outbound import webhooks
from zmqchat.outbound.addresses import is_public
from zmqchat.outbound.authorization import code_grant, code_request
from zmqchat.outbound.channels.channels import Channels
from zmqchat.outbound.event_sender import EventSender, EventTransport
from zmqchat.outbound.http import CheckedHttpClient
from zmqchat.outbound.mail import mailer
from zmqchat.outbound.mail.confirmation_links import ConfirmationLinks
from zmqchat.outbound.mail.mailer import Mailer
from zmqchat.outbound.mail.oauth import AccessTokens
from zmqchat.outbound.mail.staff_mail import INVITATION_WAIT_S, StaffMailer
from zmqchat.outbound.probes import probe, probe_url
from zmqchat.outbound.results import NotSent, SendResult
from zmqchat.outbound.sender import Sender, SenderContext
from zmqchat.outbound.webhooks import WebhookClient
from zmqchat.protocol.tokens import Tokens
from zmqchat.settings.live import LiveSettings
from zmqchat.settings.sections import SecretState
from zmqchat.store.accounts import accounts
from zmqchat.store.database import Store
from zmqchat.store.db.events import Receiver
from zmqchat.store.jobs import restore_hold
from zmqchat.store.messages.delivery_states import Recorded
from zmqchat.store.outbound import deliveries, event_queue
from zmqchat.tasks import PeriodicTask

__all__ = [
    "AccessTokens",
    "CheckedHttpClient",
    "Outbound",
    "SendResult",
    "code_grant",
    "code_request",
    "is_public",
    "probe",
    "probe_url",
]

# Other nodes may still queue events for a deleted webhook, so the cleanup runs periodically.
CLEANUP_INTERVAL_S = 300.0
DELIVERY_LOG_INTERVAL_S = 1.0
UNUSED_QUEUES_INTERVAL_S = 3600.0
ABANDONED_MAILS_INTERVAL_S = 60.0
STRANDED_ANSWERS_INTERVAL_S = 5.0

RESTORE_HOLD_RESULT = SendResult.not_sent(
    NotSent.RESTORE_HOLD, "nothing is sent until the restore is confirmed"
)


class Outbound:
    """Starts and stops all senders; ``tokens`` signs the links in e-mails."""

    def __init__(
        self,
        settings: LiveSettings,
        store: Store,
        cluster: Cluster,
        tokens: Tokens,
        now_ms: Callable[[], int],
        jobs: Jobs,
    ) -> None:
        self._jobs = jobs
        self._settings = settings
        self._store = store
        self.sender_context = SenderContext(store, cluster.peers.own.session_name(0), now_ms)
        self._now_ms = now_ms
        self.mailer = Mailer(settings, store, cluster, tokens, now_ms)
        self.channels = Channels(self.sender_context, self._on_recorded, self._on_settings)
        self._mail_server = self.mailer.server
        self._staff_mailer = StaffMailer(settings, self.mailer, store, now_ms)
        self.confirmation_links = ConfirmationLinks(
            settings, store, self._staff_mailer, tokens, now_ms
        )
        self._added_senders: list[Sender[Any, Any]] = []
        self._http_clients = {
            internal: CheckedHttpClient(
                internal=internal, proxy=settings.file_config.outgoing_proxy
            )
            for internal in (False, True)
        }
        # Keyed by receiver name:
        self._webhook_clients: dict[str, WebhookClient] = {}
        self._event_senders: dict[str, EventSender] = {}
        self._update_task = PeriodicTask(
            "update the senders", self._update_senders, lambda: CLEANUP_INTERVAL_S
        )
        self.periodic_tasks = (
            self._update_task,
            self.confirmation_links.task,
            PeriodicTask(
                "log webhook deliveries",
                self._store_delivery_logs,
                lambda: DELIVERY_LOG_INTERVAL_S,
                is_needed=lambda: bool(self._webhook_clients),
            ),
            PeriodicTask(
                "discard events without a receiver",
                self._expire_unused_queues,
                lambda: UNUSED_QUEUES_INTERVAL_S,
            ),
            PeriodicTask(
                "record expired e-mails",
                self._fail_abandoned_mails,
                lambda: ABANDONED_MAILS_INTERVAL_S,
                is_needed=lambda: self.mail_sender is not None,
            ),
            PeriodicTask(
                "record undeliverable answers",
                self.channels.fail_stranded,
                lambda: STRANDED_ANSWERS_INTERVAL_S,
                is_needed=lambda: self.channels.is_used,
            ),
        )
        settings.on_change(self._on_settings)
        self._on_settings()

    @property
    def senders(self) -> list[Sender[Any, Any]]:
        """All senders, whose counters appear in the metrics."""
        return [*self._event_senders.values(), *self._added_senders]

    @property
    def mail_sender(self) -> EventSender | None:
        return self._event_senders.get(mailer.RECEIVER)

    @property
    def is_mail_set_up(self) -> bool:
        """Whether answers are queued for mailing, even if they cannot be sent now."""
        return mailer.make_receiver(self._settings.merged) is not None

    def add_sender(self, sender: Sender[Any, Any]) -> None:
        """Run a feature's sender until the node stops, and include it in the metrics.

        Create it with `sender_context`. It starts with `periodic_tasks`, or at once if they run.
        """
        self._added_senders.append(sender)
        self._update_task.run_soon()

    async def stop(self) -> None:
        """Finish the deliveries in progress. Call this after `periodic_tasks` have stopped."""
        await asyncio.gather(self._staff_mailer.stop(), *(sender.stop() for sender in self.senders))
        for client in self._webhook_clients.values():
            client.close()
        await asyncio.gather(*(http.close() for http in self._http_clients.values()))

    def _on_recorded(self, customer: str, recorded: Recorded) -> None:
        self.mailer.on_recorded(customer, recorded)

    # Settings changes.

    def _on_settings(self) -> None:
        """Apply the settings now; `_update_senders` starts and stops the senders later."""
        receivers: list[Receiver] = []
        clients: dict[str, WebhookClient] = {}
        for webhook_id, webhook in self._settings.webhooks.items():
            card = self._settings.merged.cards[CardId("webhook", webhook_id)]
            if card.secret_state is SecretState.NONE:
                continue
            receiver = webhooks.make_receiver(webhook_id, webhook)
            receivers.append(receiver)
            client = self._webhook_clients.pop(receiver.name, None) or WebhookClient(
                receiver.name,
                webhook,
                self._store.health,
                self._http_clients,
                self._now_ms,
            )
            if client.update(webhook, card.secret):
                self.retry(receiver.name)
            clients[receiver.name] = client
        for removed in self._webhook_clients.values():
            removed.close()
        self._webhook_clients = clients
        if (mail_receiver := mailer.make_receiver(self._settings.merged)) is not None:
            receivers.append(mail_receiver)
        if self._mail_server != self.mailer.server:
            self._mail_server = self.mailer.server
            self.retry(mailer.RECEIVER)
            self.confirmation_links.task.run_soon()
        self.channels.update(receivers)
        for channel in self.channels.transports:
            self.retry(channel)
        self._update_task.run_soon()

    def retry(self, receiver: str) -> None:
        if receiver in self._event_senders:
            self._event_senders[receiver].retry_soon()

    async def _update_senders(self) -> None:
        transports: dict[str, EventTransport] = {
            **self._webhook_clients,
            **self.channels.transports,
        }
        if mailer.make_receiver(self._settings.merged) is not None:
            transports[mailer.RECEIVER] = self.mailer
        for name, existing in list(self._event_senders.items()):
            if transports.get(name) is not existing.transport:
                await self._jobs.remove(existing.poll_task)
                await existing.stop()
                del self._event_senders[name]
        for name in transports.keys() - self._event_senders.keys():
            self._event_senders[name] = EventSender(self.sender_context, name, transports[name])
        self._jobs.add(*(sender.poll_task for sender in self.senders))
        await self.channels.find_former_channels()
        self._jobs.resume_needed()
        await self._store.write(deliveries.delete_orphans)

    async def _expire_unused_queues(self) -> None:
        """Let events expire also if mail was turned off, or their webhook left nodes.yaml."""
        receivers = await self._store.read(event_queue.list_receivers)
        for receiver in receivers - {sender.receiver for sender in self.senders}:
            await self._store.write(event_queue.discard_expired, receiver, receiver)
            if receiver == mailer.RECEIVER:
                await self.mailer.fail_abandoned()

    async def _fail_abandoned_mails(self) -> None:
        if self.mail_sender is not None and self.mail_sender.holds_lease:
            await self.mailer.fail_abandoned()

    # Webhooks.

    async def send_test_webhook(self, webhook_id: str) -> SendResult:
        """Post a sample event, even to a paused webhook.

        Raises `Refused` if the webhook is unknown.
        """
        receiver = self._receiver_name(webhook_id)
        if await self._store.read(restore_hold.is_held):
            return RESTORE_HOLD_RESULT
        if receiver not in self._webhook_clients:
            return SendResult.not_sent(NotSent.INCOMPLETE, "the webhook has no secret")
        result = await self._webhook_clients[receiver].send_test(
            self._settings.config.support.account
        )
        await self._store_delivery_logs()
        return result

    async def webhook_deliveries(self, webhook_id: str) -> list[deliveries.WebhookDelivery]:
        """Return the latest attempts, newest first; raise `Refused` for an unknown webhook."""
        return await self._store.read(deliveries.list_recent, self._receiver_name(webhook_id))

    def _receiver_name(self, webhook_id: str) -> str:
        webhook = self._settings.webhooks.get(webhook_id)
        if webhook is None:
            raise Refused(ErrorCode.NOT_FOUND, "unknown webhook")
        return webhooks.make_receiver(webhook_id, webhook).name

    async def _store_delivery_logs(self) -> None:
        for name, client in list(self._webhook_clients.items()):
            if attempts := client.take_attempts():
                await self._store.write(deliveries.add, name, attempts)

    # E-mails to the team.

    @property
    def can_send_mail(self) -> bool:
        return self.mailer.server.is_complete

    async def can_send_links(self) -> bool:
        """Whether invitations and password reset links can be e-mailed.

        A colleague who found a link in a shared Sent folder could take over its account.
        """
        if not self.can_send_mail or await self._store.read(restore_hold.is_held):
            return False
        if not self.mailer.server.files_copies:
            return True
        return len(await self._store.read(accounts.list_people)) == 1

    async def send_test_mail(self, to: str, language: str) -> SendResult:
        """Send a test e-mail; ``to`` must already be encoded with `smtp_address`."""
        if await self._store.read(restore_hold.is_held):
            return RESTORE_HOLD_RESULT
        return await self._staff_mailer.send_test(to, language)

    def send_password_reset(
        self, *, to: str, user: str, path: str, language: str, minutes: int
    ) -> None:
        """E-mail a reset link in the background, so response times do not reveal account names."""
        values = {"user": user, "minutes": str(minutes)}
        self._staff_mailer.send_link("reset", to, path, language, values)

    async def send_invitation(
        self, *, to: str, user: str, path: str, language: str, inviter: str, hours: int
    ) -> str:
        """E-mail an invitation link; ``inviter`` is a display name.

        Returns the problem if the first attempt fails soon. Retries run in the background.
        """
        values = {"user": user, "inviter": inviter, "hours": str(hours)}
        first_problem = self._staff_mailer.send_link("invitation", to, path, language, values)
        await asyncio.wait([first_problem], timeout=INVITATION_WAIT_S)
        return first_problem.result() if first_problem.done() else ""
