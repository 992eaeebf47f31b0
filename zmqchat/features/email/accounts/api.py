"""REST API with which an admin signs in to a mailbox at Microsoft.

The client holds the PKCE verifier or the device code, encrypted, so any node can continue.
"""

from typing import Annotated, Literal, override

import msgspec

from zmqchat.config.cards import CardId
from zmqchat.errors import ErrorCode, Refused
from zmqchat.outbound.mail.oauth import (
    MAX_TOKEN_CHARS,
    CredentialsError,
    IssuedTokens,
    MailboxSignIn,
    OAuthClient,
)
from zmqchat.settings import editing
from zmqchat.settings.sections import Card
from zmqchat.web.api.settings.cards import CardsHandler
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.operations import operation

MAX_HANDLE_CHARS = 2 * MAX_TOKEN_CHARS
MAX_URI_CHARS = 256  # Microsoft's limit


class OAuthRedirect(msgspec.Struct, rename="camel", forbid_unknown_fields=True):
    """An address that the application has registered for "Mobile and desktop applications"."""

    redirect_uri: Annotated[
        str, msgspec.Meta(max_length=MAX_URI_CHARS, pattern=r"^https?://[!-~]+$")
    ]


class OAuthAuthorization(msgspec.Struct):
    """Microsoft's sign-in page, and the ``handle`` for redeeming its code."""

    url: str
    handle: str


class OAuthRedemption(msgspec.Struct, forbid_unknown_fields=True):
    """``code`` and ``state`` are in the fragment of the address that Microsoft redirects to."""

    handle: Annotated[str, msgspec.Meta(max_length=MAX_HANDLE_CHARS)]
    code: Annotated[str, msgspec.Meta(max_length=MAX_TOKEN_CHARS)]
    state: Annotated[str, msgspec.Meta(max_length=MAX_TOKEN_CHARS)]


class OAuthCode(msgspec.Struct, rename="camel"):
    """The code that the admin enters on Microsoft's page, and the ``handle`` for polling."""

    user_code: str
    verification_uri: str
    interval_s: int
    expires_in_s: int
    handle: str


class OAuthPoll(msgspec.Struct, forbid_unknown_fields=True):
    """Identifies a sign-in that was started."""

    handle: Annotated[str, msgspec.Meta(max_length=MAX_HANDLE_CHARS)]


class OAuthProgress(msgspec.Struct, rename="camel"):
    """The state of a sign-in. After ``slowDown``, add five seconds to the interval."""

    state: Literal["pending", "done", "failed"]
    detail: str = ""
    slow_down: bool = False


class _OAuthHandler(CardsHandler):
    grant = "device code"

    async def find_card(self, mailbox_id: str) -> Card:
        settings = self.services.settings
        await settings.reload()  # another node may just have saved it
        card = settings.merged.cards.get(CardId("mailbox", mailbox_id))
        if card is None:
            raise Refused(ErrorCode.NOT_FOUND, "unknown mailbox")
        if not card.config.uses_oauth:
            raise Refused(ErrorCode.BAD_ARGUMENT, "set the mailbox's client_id first")
        return card

    def handle_purpose(self, card: Card) -> str:
        """A handle is valid only for its admin, and while the mailbox has the same servers."""
        return f"{self.grant} {card.secret_purpose} {self.caller.user}"

    def make_handle(self, card: Card, content: str) -> str:
        return self.services.settings.sources.cipher.encrypt(content, self.handle_purpose(card))

    def read_handle(self, card: Card, handle: str) -> str:
        content = self.services.settings.sources.cipher.decrypt(handle, self.handle_purpose(card))
        if content is None:
            raise CredentialsError("the handle is invalid, or the mailbox has changed; start again")
        return content.decode()

    async def store_token(self, card: Card, issued: IssuedTokens) -> None:
        if (token := issued.refresh_token) is None:
            raise CredentialsError("Microsoft issued no refresh token; allow offline_access")
        await self.services.store.write(
            editing.set_secret, self.editor, card.id, token, None, card.secret_purpose
        )
        await self.services.settings.propagate_change()


class OAuthAuthorizeHandler(_OAuthHandler):
    """Starts the authorization code flow."""

    grant = "authorization code"

    @override
    @operation(
        "/api/mailboxes/{mailbox}/oauth/authorize",
        Right.ADMIN,
        "Get the address of Microsoft's sign-in page for a mailbox",
        request=OAuthRedirect,
        response=OAuthAuthorization,
        accounts_only=True,
    )
    async def post(self, mailbox_id: str) -> None:
        sign_in = MailboxSignIn(self.parse_body(OAuthRedirect).redirect_uri)
        card = await self.find_card(mailbox_id)
        url = OAuthClient(self.services.config, card.config).authorization_url(sign_in)
        handle = self.make_handle(card, msgspec.json.encode(sign_in).decode())
        self.respond(OAuthAuthorization(url, handle))


class OAuthRedeemHandler(_OAuthHandler):
    """Exchanges an authorization code for the refresh token."""

    grant = OAuthAuthorizeHandler.grant

    @override
    @operation(
        "/api/mailboxes/{mailbox}/oauth/redeem",
        Right.ADMIN,
        "Complete signing in to a mailbox with an authorization code",
        request=OAuthRedemption,
        response=OAuthProgress,
        accounts_only=True,
    )
    async def post(self, mailbox_id: str) -> None:
        """The state is `failed`, or `done` if the mailbox's secret is stored."""
        body = self.parse_body(OAuthRedemption)
        try:
            await self._sign_in(await self.find_card(mailbox_id), body)
        except CredentialsError as error:
            self.respond(OAuthProgress("failed", str(error)))
        else:
            self.respond(OAuthProgress("done"))

    async def _sign_in(self, card: Card, body: OAuthRedemption) -> None:
        sign_in = msgspec.json.decode(self.read_handle(card, body.handle), type=MailboxSignIn)
        if body.state != sign_in.state:
            raise CredentialsError("the code belongs to another sign-in; start again")
        client = OAuthClient(self.services.config, card.config)
        await self.store_token(card, await client.redeem_code(body.code, sign_in))


class OAuthStartHandler(_OAuthHandler):
    """Requests a device code (RFC 8628), which Microsoft's security defaults block."""

    @override
    @operation(
        "/api/mailboxes/{mailbox}/oauth",
        Right.ADMIN,
        "Start signing in to a mailbox at Microsoft with a device code",
        response=OAuthCode,
        accounts_only=True,
    )
    async def post(self, mailbox_id: str) -> None:
        """If Microsoft refuses or is unreachable, the error is `bad_argument`, with the cause."""
        card = await self.find_card(mailbox_id)
        if card.config.uses_graph:  # a device code covers only one resource
            raise Refused(ErrorCode.BAD_ARGUMENT, "this mailbox uses Graph; call oauth/authorize")
        try:
            code = await OAuthClient(self.services.config, card.config).request_device_code()
        except CredentialsError as error:
            raise Refused(ErrorCode.BAD_ARGUMENT, str(error)) from None
        handle = self.make_handle(card, code.device_code)
        interval_s = max(code.interval, 1)
        self.respond(
            OAuthCode(code.user_code, code.verification_uri, interval_s, code.expires_in, handle)
        )


class OAuthPollHandler(_OAuthHandler):
    """Exchanges a device code for the refresh token."""

    @override
    @operation(
        "/api/mailboxes/{mailbox}/oauth/poll",
        Right.ADMIN,
        "Check whether signing in to a mailbox is complete",
        request=OAuthPoll,
        response=OAuthProgress,
        accounts_only=True,
    )
    async def post(self, mailbox_id: str) -> None:
        """Call this every `intervalS` seconds. With `done`, the mailbox's secret is stored."""
        handle = self.parse_body(OAuthPoll).handle
        try:
            await self._sign_in(await self.find_card(mailbox_id), handle)
        except CredentialsError as error:
            self.respond(_describe(error))
        else:
            self.respond(OAuthProgress("done"))

    async def _sign_in(self, card: Card, handle: str) -> None:
        client = OAuthClient(self.services.config, card.config)
        await self.store_token(
            card, await client.redeem_device_code(self.read_handle(card, handle))
        )


def _describe(error: CredentialsError) -> OAuthProgress:
    if error.code in ("authorization_pending", "slow_down"):
        return OAuthProgress("pending", slow_down=error.code == "slow_down")
    return OAuthProgress("pending" if error.is_temporary else "failed", str(error))
