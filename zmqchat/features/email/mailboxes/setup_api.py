"""The routes with which an admin connects a mailbox."""

from typing import Annotated, override

import msgspec

from zmqchat.config import MailboxConfig
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.email.accounts.accounts import MailAccounts
from zmqchat.features.email.mailboxes import tokens
from zmqchat.features.email.mailboxes.readers import MailboxReaders
from zmqchat.features.email.mailboxes.round_trip import MailboxTestResult, RoundTrip
from zmqchat.protocol.scopes import Scope
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation
from zmqchat.web.rest.services import Services


class MailboxTestOptions(msgspec.Struct, rename="camel"):
    """The language of the test mails, and whether to test the Sent folders and a plus address."""

    language: Annotated[str, msgspec.Meta(max_length=35)] = "en"
    sent_folder: bool = True
    plus_addressing: bool = True


class MailboxToken(msgspec.Struct):
    """A token, and the URL to which mail is posted with it."""

    token: str
    url: str


async def _find(services: Services, mailbox_id: str) -> MailboxConfig:
    await services.settings.reload()  # another node may just have saved it
    if (mailbox := services.component(MailAccounts).find(mailbox_id)) is None:
        raise Refused(ErrorCode.NOT_FOUND, "unknown mailbox")
    return mailbox


class MailboxTestHandler(ApiHandler):
    """Tests a mailbox, also one that is turned off."""

    @override
    @operation(
        "/api/mailboxes/{mailbox}/test",
        Right.ADMIN,
        "Test a mailbox",
        request=MailboxTestOptions,
        response=MailboxTestResult,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def post(self, mailbox_id: str) -> None:
        """Sends two e-mails to the mailbox and waits for them, which can take over a minute.

        `plusAddressing` and `checkingServer` are values for the settings `plus_addressing` and
        `trusted_server`. Without an IMAP server, only the connection to the SMTP server is tested.

        With `plusAddressing: false`, only one e-mail is sent, and that result is false.

        A mailbox that has `sent_folder` on also fails if a Sent folder is missing or cannot be
        opened. `sentFolder: false` skips that check.
        """
        options = self.parse_body(MailboxTestOptions) if self.request.body else MailboxTestOptions()
        mailbox = await _find(self.services, mailbox_id)
        test = RoundTrip(
            self.services,
            mailbox,
            options.language,
            tests_sent_folder=options.sent_folder,
            tests_plus_address=options.plus_addressing,
        )
        result = await test.run()
        if result.ok:
            self.services.component(MailboxReaders).retry_now()
        await self.services.store.health.flush()
        self.respond(result)


class MailboxTokenHandler(ApiHandler):
    """Creates the token for posting raw mail."""

    @override
    @operation(
        "/api/mailboxes/{mailbox}/token",
        Right.ADMIN,
        "Create a mailbox's token for raw mail",
        response=MailboxToken,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def post(self, mailbox_id: str) -> None:
        """The token is shown only once, and replaces the previous one."""
        mailbox = await _find(self.services, mailbox_id)
        token = await self.services.store.write(tokens.renew, mailbox.id, self.caller.user)
        base_url = self.services.outbound.mailer.base_url
        self.respond(MailboxToken(token, f"{base_url}/api/mailboxes/{mailbox.id}/mail"))
