"""Unsubscribe links in e-mails. GET changes nothing, because mail scanners open every link."""

from typing import override
from urllib.parse import quote

from tornado.web import stream_request_body

from zmqchat.web.api.auth.sign_in import AuthHandler
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.operations import Only, operation


@stream_request_body
class OneClickHandler(AuthHandler):
    """One-click unsubscribe for mail clients (RFC 8058)."""

    @override
    def data_received(self, chunk: bytes) -> None:
        """Ignore the body."""

    @property
    def link_token(self) -> str:
        return self.get_query_argument("token", "")

    def redirect_to_form(self, form: str) -> None:
        self.clear_header("Content-Type")
        self.redirect(f"/mail#{form}={quote(self.link_token, safe='')}")


class MailStopHandler(OneClickHandler):
    """Unsubscribes a customer from e-mails about unread answers."""

    @override
    @operation(
        "/api/mail/stop",
        Right.ANYBODY,
        "Redirect to the unsubscribe confirmation page",
        query={"token": str},
        response=bytes,
        statuses=(302,),
        accounts_only=True,
    )
    async def get(self) -> None:
        self.redirect_to_form("stop")

    @override
    @operation(
        "/api/mail/stop",
        Right.ANYBODY,
        "Unsubscribe an e-mail address",
        only=Only.MAIL_RECIPIENT,
        query={"token": str},
        response=None,
        accounts_only=True,
    )
    async def post(self) -> None:
        """The body may have any type, and is ignored."""
        await self.sign_ins.unsubscribe(self.link_token, self.request)
        self.respond(None)


class NoticeStopHandler(OneClickHandler):
    """Unsubscribes a customer from notices."""

    @override
    @operation(
        "/api/mail/stop-notices",
        Right.ANYBODY,
        "Redirect to the page that stops notices",
        query={"token": str},
        response=bytes,
        statuses=(302,),
        accounts_only=True,
    )
    async def get(self) -> None:
        self.redirect_to_form("stop-notices")

    @override
    @operation(
        "/api/mail/stop-notices",
        Right.ANYBODY,
        "Unsubscribe an e-mail address from notices",
        only=Only.MAIL_RECIPIENT,
        query={"token": str},
        response=None,
        accounts_only=True,
    )
    async def post(self) -> None:
        """The address still gets answers. The body may have any type, and is ignored."""
        await self.sign_ins.stop_notices(self.link_token, self.request)
        self.respond(None)


class AlertMailStopHandler(OneClickHandler):
    """Unsubscribes an agent from alert e-mails."""

    @override
    @operation(
        "/api/mail/stop-alerts",
        Right.ANYBODY,
        "Redirect to the page that turns off alert e-mails",
        query={"token": str},
        response=bytes,
        statuses=(302,),
        accounts_only=True,
    )
    async def get(self) -> None:
        self.redirect_to_form("stop-alerts")

    @override
    @operation(
        "/api/mail/stop-alerts",
        Right.ANYBODY,
        "Turn off an agent's alert e-mails",
        only=Only.MAIL_RECIPIENT,
        query={"token": str},
        response=None,
        accounts_only=True,
    )
    async def post(self) -> None:
        """The body may have any type, and is ignored."""
        await self.sign_ins.stop_alert_mails(self.link_token, self.request)
        self.respond(None)
