"""REST API for *Answer somebody else*."""

import asyncio
from typing import Annotated, override

import msgspec

from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.email.accounts.accounts import MailAccounts
from zmqchat.features.email.answers.channel import MailboxChannel
from zmqchat.features.email.reading.limits import MAX_SUBJECT_CHARS
from zmqchat.features.email.reading.mail import MailAddress
from zmqchat.features.email.redirect import file_copies, mail_copies, storing
from zmqchat.protocol.names import clean_name
from zmqchat.store.cases.case_state import Author
from zmqchat.web.api import messages
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.operations import ROW_ID, operation


class OtherRecipient(msgspec.Struct):
    """The person who must get the answer."""

    address: str
    name: Annotated[str, msgspec.Meta(max_length=MAX_SUBJECT_CHARS)] = ""
    always: bool = False  # also treat later mail of this sender as a contact form


class RedirectedMail(msgspec.Struct):
    """The new conversation, and whether the old one is closed."""

    conversation: str
    closed: bool


class RedirectMailHandler(messages.SenderHandler):
    """Gives a received mail to another contact."""

    @override
    @operation(
        "/api/conversations/{user}/mails/{mail}/redirect",
        Right.AGENT,
        "Answer an e-mail at another address",
        request=OtherRecipient,
        response=RedirectedMail,
        accounts_only=True,
        params={"mail": ROW_ID},
    )
    async def post(self, user: str, mail_id: str) -> None:
        """A copy of the e-mail starts a conversation with `address`. Nothing is sent.

        It has the old conversation's deadline, assignee and team. The old one is closed unless
        other e-mails in it are unanswered. A retry returns the same conversation. It is
        `forbidden` if the address is blocked, or the e-mail has already gone to another one.
        """
        request = await self._read_request(await self.checked_conversation(user), int(mail_id))
        result = await self.services.store.read(storing.check, request)
        result = result or await self._redirect(request)
        self.respond(RedirectedMail(result.customer, result.is_closed))

    async def _read_request(self, customer: str, mail_id: int) -> storing.Redirection:
        body, services, store = self.parse_body(OtherRecipient), self.services, self.services.store
        agent = self.sender_identity(None)
        source = await store.read(mail_copies.read, customer, mail_id)
        if (mailbox := services.component(MailAccounts).find(source.mail.mailbox)) is None:
            raise Refused(ErrorCode.NOT_FOUND, "its mailbox was removed")
        address = MailboxChannel(services, mailbox).check_address(body.address)
        to = MailAddress(address, clean_name(store.mask(body.name)))
        by = Author(agent.user, agent.display_name)
        is_admin = self.caller.is_admin
        return storing.Redirection(source, to, body.always, mailbox, by, self.viewer, is_admin)

    async def _redirect(self, request: storing.Redirection) -> storing.Redirected:
        services, store, source = self.services, self.services.store, request.source
        copy = await asyncio.to_thread(mail_copies.make_copy, source, request.to)
        copy = copy._replace(parts=await file_copies.prepare(store, source.customer, copy.parts))
        desk = services.config.support.account
        result = await store.write(storing.commit, store, desk, request, copy)
        services.chat.delivery.publish(result.messages)
        services.chat.cases.publish_all([*result.updates])
        return result
