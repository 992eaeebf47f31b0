"""REST API for announcements."""

from typing import override

import msgspec

from zmqchat.features.announcements.broadcast import Announcements
from zmqchat.protocol.client_events import Announcement, Recipients
from zmqchat.protocol.scopes import Scope
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation


class NewAnnouncement(msgspec.Struct):
    """The body of a request to make an announcement."""

    text: str
    to: Recipients


class AnnouncementsHandler(ApiHandler):
    """Announcements."""

    @override
    @operation(
        "/api/announcements",
        Right.ADMIN,
        "Send an announcement to connected users",
        request=NewAnnouncement,
        response=Announcement,
        scope=Scope.ADMIN,
    )
    async def post(self) -> None:
        """`to` is `customers`, `agents` or `all`.

        The recipients get an [ANNOUNCEMENT](protocol.md#18-announcement) event.
        """
        body, announcements = (
            self.parse_body(NewAnnouncement),
            self.services.component(Announcements),
        )
        self.respond(await announcements.send(body.text, body.to, by=self.caller.user))
