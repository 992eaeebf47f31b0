"""OAuth for mailboxes at Microsoft, as a public client: signing in, and access tokens.

A user consents once, but an access token is valid for only one resource: Outlook (IMAP and SMTP),
or Graph. The refresh token is valid for both.
"""

import asyncio
import collections
import contextlib
import secrets
import time
from typing import Annotated, NamedTuple
from urllib.parse import urlencode

import msgspec

from zmqchat.config import Config, MailboxConfig
from zmqchat.errors import StoreUnavailable
from zmqchat.outbound.authorization import code_grant, code_request
from zmqchat.outbound.http import CheckedHttpClient
from zmqchat.protocol.names import one_line
from zmqchat.settings.live import LiveSettings
from zmqchat.settings.mail_accounts import MailAccount

MAX_TOKEN_CHARS = 16_000
MAX_RESPONSE_BYTES = 64 * 1024
MAX_ERROR_CHARS = 300
EXPIRY_MARGIN_S = 300  # a token is replaced this long before it expires

_Token = Annotated[str, msgspec.Meta(max_length=MAX_TOKEN_CHARS, pattern=r"\A[ -~]+\Z")]
_Seconds = Annotated[int, msgspec.Meta(ge=0, le=10**9)]


class CredentialsError(OSError):
    """There is no usable password or token. ``code`` is the OAuth error, if there was one."""

    def __init__(self, text: str, code: str = "", *, is_temporary: bool = False) -> None:
        super().__init__(text)
        self.code = code
        self.is_temporary = is_temporary


class DeviceCode(msgspec.Struct):
    """A sign-in that a person completes by entering ``user_code`` on Microsoft's page."""

    device_code: _Token
    user_code: _Token
    verification_uri: Annotated[str, msgspec.Meta(pattern=r"\Ahttps?://[!-~]+\Z")]
    expires_in: _Seconds
    interval: _Seconds = 5


class MailboxSignIn(msgspec.Struct):
    """A sign-in that a person completes in the browser, which then returns with a code."""

    redirect_uri: str
    state: str = msgspec.field(default_factory=secrets.token_urlsafe)
    verifier: str = msgspec.field(default_factory=secrets.token_urlsafe)


class IssuedTokens(msgspec.Struct):
    """A response of the token endpoint."""

    access_token: _Token
    expires_in: _Seconds
    refresh_token: _Token | None = None


class _OAuthFailure(msgspec.Struct):
    error: str
    error_description: str = ""


class OAuthClient(NamedTuple):
    """Makes the requests of a mailbox's application. Each raises `CredentialsError` on failure."""

    config: Config
    mailbox: MailboxConfig

    def authorization_url(self, sign_in: MailboxSignIn) -> str:
        """The code returns in the URL's fragment, which appears in no server's log."""
        client_id = self.mailbox.client_id or ""
        query = code_request(client_id, sign_in.redirect_uri, sign_in.state, sign_in.verifier)
        both = f"{self._scope()} {self._scope(for_graph=self.mailbox.uses_graph)}"
        query["scope"] = " ".join(dict.fromkeys(both.split()))
        query |= {"response_mode": "fragment", "prompt": "select_account"}
        return f"{self._url('authorize')}?{urlencode(query)}"

    async def redeem_code(self, code: str, sign_in: MailboxSignIn) -> IssuedTokens:
        grant = code_grant(code, sign_in.redirect_uri, sign_in.verifier)
        return await self._post("token", IssuedTokens, **grant, scope=self._scope())

    async def request_device_code(self) -> DeviceCode:
        return await self._post("devicecode", DeviceCode, scope=self._scope())

    async def redeem_device_code(self, device_code: str) -> IssuedTokens:
        grant = "urn:ietf:params:oauth:grant-type:device_code"
        return await self._post("token", IssuedTokens, grant_type=grant, device_code=device_code)

    async def refresh(self, token: str, *, for_graph: bool) -> IssuedTokens:
        scope = self._scope(for_graph=for_graph)
        return await self._post(
            "token", IssuedTokens, grant_type="refresh_token", refresh_token=token, scope=scope
        )

    def _scope(self, *, for_graph: bool = False) -> str:
        if for_graph:
            resource, names = "https://graph.microsoft.com", ["Mail.Send", "Mail.ReadWrite"]
            names += [] if self.mailbox.is_personal else ["Mail.Send.Shared"]
        else:
            resource, names = "https://outlook.office.com", ["IMAP.AccessAsUser.All"]
            names += [] if self.mailbox.uses_graph else ["SMTP.Send"]
        return " ".join([*(f"{resource}/{name}" for name in names), "offline_access"])

    def _url(self, endpoint: str) -> str:
        tenant = self.mailbox.tenant or "organizations"
        return f"{self.config.mail.oauth_url}/{tenant}/oauth2/v2.0/{endpoint}"

    async def _post[Response](
        self, endpoint: str, response: type[Response], **form: str
    ) -> Response:
        body = urlencode({"client_id": self.mailbox.client_id, **form}).encode()
        headers = {"Content-Type": "application/x-www-form-urlencoded"}
        # The host may be internal, since only nodes.yaml can set it.
        client = CheckedHttpClient(internal=True, proxy=self.config.outgoing_proxy)
        async with client:
            result = await client.request(self._url(endpoint), body, headers, MAX_RESPONSE_BYTES)
        with contextlib.suppress(msgspec.DecodeError, RecursionError):
            if result.ok:
                return msgspec.json.decode(result.response, type=response, strict=False)
            if result.status in (400, 401, 403):
                raise _explain(msgspec.json.decode(result.response, type=_OAuthFailure))
        text = f"no valid response from Microsoft's sign-in: {result.without_body().summary}"
        raise CredentialsError(text, is_temporary=True)


def _explain(failure: _OAuthFailure) -> CredentialsError:
    """Leave out the ids and the time with which Microsoft ends each description."""
    words = one_line(failure.error_description.partition("Trace ID:")[0] or failure.error)
    is_revoked = failure.error in ("invalid_grant", "interaction_required")
    advice = "sign in to Microsoft again" if is_revoked else "Microsoft refused the sign-in"
    return CredentialsError(
        f"{advice}: {words[:MAX_ERROR_CHARS]}",
        failure.error,
        is_temporary=failure.error == "temporarily_unavailable",
    )


class _CachedToken(NamedTuple):
    secret_id: str
    value: str
    renew_at: float  # monotonic time


class AccessTokens:
    """Caches each mailbox's access tokens. With ``settings``, it stores rotated refresh tokens.

    Nodes refresh independently, since Microsoft does not revoke a refresh token that it replaces.
    """

    def __init__(self, config: Config, settings: LiveSettings | None = None) -> None:
        self.config = config
        self._settings = settings
        self._cached: dict[tuple[str, bool], _CachedToken] = {}
        self._locks: dict[str, asyncio.Lock] = collections.defaultdict(asyncio.Lock)

    async def get(self, account: MailAccount, *, for_graph: bool = False) -> str:
        """Return an access token, or raise `CredentialsError`."""
        key = (account.config.id, for_graph)
        async with self._locks[account.config.id]:
            token = self._cached.get(key)
            is_current = token is not None and token.secret_id == account.secret_id
            if token is None or not is_current or time.monotonic() >= token.renew_at:
                token = self._cached[key] = await self._refresh(account, for_graph=for_graph)
            return token.value

    def forget(self, mailbox_id: str) -> None:
        """Discard a mailbox's access tokens, after a server has refused one."""
        for for_graph in (False, True):
            self._cached.pop((mailbox_id, for_graph), None)

    async def _refresh(self, account: MailAccount, *, for_graph: bool) -> _CachedToken:
        if account.secret is None:
            raise CredentialsError("sign in to Microsoft in the mailbox's settings")
        started = time.monotonic()
        client = OAuthClient(self.config, account.config)
        issued = await client.refresh(account.secret, for_graph=for_graph)
        if self._settings is not None and issued.refresh_token:
            with contextlib.suppress(StoreUnavailable):  # the old one stays valid
                await self._settings.store_refresh_token(account, issued.refresh_token)
        lifetime_s = max(issued.expires_in - EXPIRY_MARGIN_S, issued.expires_in / 2)
        return _CachedToken(account.secret_id, issued.access_token, started + lifetime_s)
