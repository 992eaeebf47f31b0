"""Lets a customer end the access to a conversation."""

from typing import override

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.names import VISITOR_PREFIX
from zmqchat.store.messages import forgetting
from zmqchat.store.outbound import former_addresses
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import Only, operation


class ForgetRequest(msgspec.Struct, rename="camel"):
    """With ``notMine``, the caller has received another person's e-mail."""

    not_mine: bool = False


class ForgetHandler(ApiHandler):
    """*Forget* and *This isn't my conversation* in the chat."""

    @override
    @operation(
        "/api/customers/{user}/forget",
        Right.SIGNED_IN,
        "End the access to your own conversation",
        only=Only.OWNER,
        request=ForgetRequest,
        response=None,
        accounts_only=True,
    )
    async def post(self, user: str) -> None:
        """`{}` ends the links in earlier e-mails, and all identities and WebSockets of a visitor.

        The identities of a site's user stay valid. Nothing is deleted, and a later answer is
        e-mailed with a link that works.

        `{notMine: true}` requires an identity from a link. It removes the address that e-mails go
        to, and ends only the links and the identities that came from them. The answers that were
        e-mailed there since the customer's last chat message become unread, and fail with
        `wrong_recipient`.

        If the caller's identity has ended, a repeat is `unauthenticated`.
        """
        name, caller, services = await self.checked_conversation(user), self.caller, self.services
        if caller.user != name or caller.role is not Role.CUSTOMER:
            raise Refused(ErrorCode.FORBIDDEN, "only this conversation's customer can do this")
        if self.parse_body(ForgetRequest).not_mine:
            await self._disown(name)
            return
        is_visitor = name.startswith(VISITOR_PREFIX) and not caller.has_password
        if not is_visitor:  # a visitor's identity can do this only once
            services.limiter.requests.check_customer_update(name)
        await services.store.write(forgetting.forget, name, is_visitor=is_visitor)
        services.chat.notify_account_changed()
        self.respond(None)

    async def _disown(self, name: str) -> None:
        link, services = self.caller.link, self.services
        if link is None:
            raise Refused(ErrorCode.FORBIDDEN, "notMine requires an identity from an e-mail's link")
        disowned = await services.store.write(former_addresses.disown, name, link)
        services.chat.notify_account_changed()
        if disowned is not None:
            mailer = services.outbound.mailer
            if disowned.recorded.has_changed:
                services.chat.delivery.publish_read(name, disowned.read_seq, name)
            mailer.on_recorded(name, disowned.recorded)
            await mailer.on_address_changed(name, disowned.removed, disowned.remaining)
            services.chat.hints.publish_customer(name, self.caller.display_name)
        self.respond(None)
