"""The channels of a node, and what agents can see and change of a conversation's channel."""

import dataclasses
import logging
from collections.abc import Callable, Sequence

from msgspec.structs import replace

from zmqchat.errors import ErrorCode, Refused
from zmqchat.outbound.channels.channel import Channel, ChannelKind
from zmqchat.outbound.channels.transport import ChannelTransport
from zmqchat.outbound.sender import SenderContext
from zmqchat.protocol.channels import (
    Capabilities,
    ChannelOutlook,
    ChannelStatus,
    SentAnswers,
    uses_messenger,
)
from zmqchat.protocol.client_events import iso_time
from zmqchat.protocol.delivery import EMAIL_CHANNEL, FailureReason
from zmqchat.protocol.names import get_customer_channel
from zmqchat.store.channels import addresses, routes, threads
from zmqchat.store.channels.allowance import get_allowance
from zmqchat.store.channels.templates import find_template_time
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.events import Receiver
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.jobs import restore_hold
from zmqchat.store.messages.delivery_states import Recorded
from zmqchat.store.outbound import channel_answers

log = logging.getLogger(__name__)


class Channels:
    """The registry of channels. ``on_added`` must call `update`, and start the senders."""

    def __init__(
        self,
        context: SenderContext,
        on_recorded: Callable[[str, Recorded], None],
        on_added: Callable[[], None],
    ) -> None:
        self.transports: dict[str, ChannelTransport] = {}  # by channel id
        self._context = context
        self._store = context.store
        self._on_recorded = on_recorded
        self._on_added = on_added
        self._kinds: dict[str, ChannelKind] = {}
        self._router = channel_answers.ChannelRouter(self._store.transactions.database)
        self.receiver = Receiver("channels", frozenset(), router=self._router)

    @property
    def is_used(self) -> bool:
        return self._router.is_used

    def add_kind(self, kind: ChannelKind) -> None:
        self._kinds[kind.name] = kind
        self._on_added()

    def update(self, other_receivers: Sequence[Receiver]) -> None:
        """Apply the current settings, and give the store the channels and all event receivers."""
        previous, self.transports = self.transports, {}
        messengers = {}
        for kind in self._kinds.values():
            for key, channel in kind.list_channels().items():
                new = ChannelTransport(self._context, key, channel, self._on_recorded)
                self.transports[key] = previous.get(key, new)
                self.transports[key].channel = channel
                if kind.name != EMAIL_CHANNEL:
                    messengers[key] = channel.capabilities
        self._store.rules = dataclasses.replace(
            self._store.rules,
            receivers=(*other_receivers, self.receiver),
            has_mailboxes=len(self.transports) > len(messengers),
            messengers=messengers,
        )
        self._router.delays_ms = {key: t.channel.gather_ms for key, t in self.transports.items()}
        self._router.edit_checks = {key: t.check_edit for key, t in self.transports.items()}
        if self.transports:
            self._router.is_used = True

    def describe_kinds(self) -> dict[str, dict[str, str | bool]]:
        """Return the kinds by name, for the staff's pages."""
        return {
            name: {"title": kind.title, "icon": kind.icon, "isUsed": bool(kind.list_channels())}
            for name, kind in self._kinds.items()
        }

    async def find_former_channels(self) -> None:
        """Follow the routes of removed channels too."""
        if not self._router.is_used and await self._store.read(routes.has_any):
            self._router.is_used = True

    async def fail_stranded(self) -> None:
        """Give up the answers that have expired, or whose channel no longer exists."""
        store, now_ms = self._store, self._context.now_ms()
        stranded = await store.poll(channel_answers.list_stranded, now_ms, set(self.transports))
        if not stranded or await store.read(restore_hold.is_held):
            return
        for (customer, reason), rows in stranded.items():
            log.warning("cannot send answers to %s, giving up: %s", customer, reason or "expired")
            recorded = await store.write(channel_answers.give_up, customer, rows, reason)
            self._on_recorded(customer, recorded)

    def read_outlook(
        self, database: Database, customer: str, seqs: Sequence[int]
    ) -> ChannelOutlook | None:
        """Describe a conversation's channel; ``seqs`` are the answers with a delivery state."""
        if (outlook := self.read_route_outlook(database, customer)) is None:
            return None
        outlook = replace(outlook, seqs=sorted(routes.find_for_answers(database, customer, seqs)))
        if not uses_messenger(customer):
            return replace(
                outlook,
                threads=threads.list_recent(database, customer),
                scheduled=threads.list_scheduled(database, customer),
            )
        if outlook.obstacle and outlook.capabilities.template:
            at_ms = find_template_time(database, customer, self._context.now_ms())
            return replace(outlook, template_time=None if at_ms is None else iso_time(at_ms))
        return outlook

    def read_route_outlook(self, database: Database, customer: str) -> ChannelOutlook | None:
        """Describe only where the next answer goes, and what would prevent it."""
        if (current := self._find_route(database, customer)) is None:
            return None
        route, channel = current.route, self._find_channel(current)
        status = channel.read_status(database) if channel else ChannelStatus.OFF
        if status is ChannelStatus.READY and restore_hold.is_held(database):
            status = ChannelStatus.FAILING
        outlook = ChannelOutlook(
            kind=channel_answers.get_kind(customer),
            name=channel.name if channel else "",
            active=current.is_active,
            can_use_chat=not get_customer_channel(customer),
            status=status,
            to=route.to,
            copies=route.copies,
            offered_copies=route.offered_copies,
            subject=route.subject,
            capabilities=channel.capabilities if channel else Capabilities(),
            seqs=[],
            threads=[],
            scheduled=[],
        )
        if uses_messenger(customer):
            return self._add_allowance(database, outlook, customer)
        return replace(outlook, obstacle=None if route.to else FailureReason.NO_RECIPIENT)

    def _add_allowance(
        self, database: Database, outlook: ChannelOutlook, customer: str
    ) -> ChannelOutlook:
        if (address := addresses.find_by_customer(database, customer)) is None:
            return outlook
        now_ms = self._context.now_ms()
        ends_at, left, reason = get_allowance(outlook.capabilities, address, now_ms)
        return replace(
            outlook,
            handle=address.handle,
            window_end_time=None if ends_at is None else iso_time(ends_at),
            messages_left=left,
            obstacle=reason,
        )

    def read_sent(self, database: Database, customer: str) -> list[SentAnswers]:
        kind = self._kinds.get(channel_answers.get_kind(customer))
        return kind.read_sent(database, customer) if kind and self._router.is_used else []

    async def change_route(
        self,
        customer: str,
        viewer: Viewer,
        *,
        active: bool | None,
        copies: Sequence[str] | None,
        reply_route: int | None = None,
    ) -> None:
        checked = None
        if copies is not None:
            channel = self._find_channel(await self._store.read(self._find_route, customer))
            if channel is None or not channel.capabilities.copies:
                raise Refused(ErrorCode.BAD_ARGUMENT, "copies: this conversation cannot have any")
            checked = tuple(map(channel.check_address, copies))
        await self._store.write(
            routes.change, customer, viewer, active=active, copies=checked, reply_route=reply_route
        )

    async def send_again(self, customer: str, viewer: Viewer, seqs: Sequence[int] | None) -> bool:
        """Retry answers that failed or were not confirmed; return whether there were any."""
        if await self._store.read(self._find_route, customer) is None:
            return False
        self._router.is_used = True
        recorded = await self._store.write(channel_answers.queue_again, customer, viewer, seqs)
        self._on_recorded(customer, recorded)
        return recorded.has_changed

    def _find_route(self, database: Database, customer: str) -> routes.CurrentRoute | None:
        may_have_one = self._router.is_used or get_customer_channel(customer)
        return routes.find_current(database, customer) if may_have_one else None

    def _find_channel(self, current: routes.CurrentRoute | None) -> Channel | None:
        transport = self.transports.get(current.route.channel) if current else None
        return transport.channel if transport else None
