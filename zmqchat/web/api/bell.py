"""REST API for an agent's own notifications."""

from typing import Annotated, Literal, override

import msgspec

from zmqchat.protocol.client_events import Number
from zmqchat.store.notifications import bell, service_notifications
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation


class ReadNotifications(msgspec.Struct):
    """The `entry` of each notification that the agent has read."""

    entries: Annotated[list[Number], msgspec.Meta(max_length=bell.MAX_UNREAD)]
    grouped: bool = False  # an entry of a handover stands for all its notifications


class NotificationsHandler(ApiHandler):
    """The notification list that the desk's bell icon opens."""

    @override
    @operation(
        "/api/notifications",
        Right.AGENT,
        "List the caller's notifications",
        query={"grouped": Literal[0, 1]},
        response=list[bell.BellItem],
        accounts_only=True,
    )
    async def get(self) -> None:
        """Return up to 100 unread and 30 read notifications, newest first.

        [NOTIFICATION](protocol.md#23-notification) reports changes. The inbox's rules describe
        [the fields](inbox-rules.md#fields-of-a-notification).
        With `grouped=1`, the handover of a colleague's work is one notification.
        """
        store = self.services.store
        grouped = bool(self.int_argument("grouped"))
        items = await store.read(bell.list_items, self.viewer, grouped=grouped)
        if self.caller.is_admin:
            items += await store.read(service_notifications.list_items, self.caller.user)
            items.sort(key=lambda item: (item.time, item.entry), reverse=True)
        await self.respond_large(items)


class ReadNotificationsHandler(ApiHandler):
    """The read state, which all of an agent's devices share."""

    @override
    @operation(
        "/api/notifications/read",
        Right.AGENT,
        "Mark notifications as read",
        request=ReadNotifications,
        response=None,
        accounts_only=True,
    )
    async def post(self) -> None:
        """Entries without an unread notification for the caller are ignored."""
        body = self.parse_body(ReadNotifications)
        if body.grouped:
            await self.services.store.write(
                bell.mark_handovers_read, self.caller.user, body.entries
            )
        await self.services.chat.bell.mark_read(self.caller.user, body.entries)
        self.respond(None)
