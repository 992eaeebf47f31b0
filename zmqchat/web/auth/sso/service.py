"""Signs team members in through the provider, and revokes sign-ins that it no longer confirms.

A *session* here is the user's session at the OpenID Connect provider, not a WebSocket.
"""

import asyncio
import collections
import contextlib
import logging
import secrets
from collections.abc import Callable, Iterator

import msgspec

from zmqchat.errors import Refused
from zmqchat.outbound.outbound import CheckedHttpClient
from zmqchat.settings.live import LiveSettings
from zmqchat.settings.merging import SSO
from zmqchat.store.accounts import sso_accounts, sso_sessions
from zmqchat.store.accounts.sso_accounts import ProviderUser
from zmqchat.store.accounts.sso_sessions import NewSsoSession, SsoSession
from zmqchat.store.database import Store
from zmqchat.store.db.health import Attempt, ServiceKind
from zmqchat.store.db.records import AccountRecord
from zmqchat.store.jobs import restore_hold
from zmqchat.tasks import PeriodicTask
from zmqchat.web.auth.sso.provider import (
    AuthorizationRequest,
    GrantRejectedError,
    IdentityProvider,
    ProviderUnreachableError,
    RequestRejectedError,
)
from zmqchat.web.auth.sso.tokens import SsoError

log = logging.getLogger(__name__)

ATTEMPT_TTL_S = 15 * 60
POLL_INTERVAL_S = 60.0
CHECK_BATCH = 10  # concurrent requests to the provider
_ATTEMPT_PURPOSE = "sso attempt"


class SsoAttempt(msgspec.Struct):
    """A sign-in in progress. It is stored in an encrypted cookie, so any node can complete it."""

    issuer: str
    request: AuthorizationRequest
    expires_at_ms: int
    # The sign-in whose account will be linked to the provider, or "".
    link_sign_in_id: str = msgspec.field(name="linking")


class AuthorizationResponse(msgspec.Struct):
    """The query parameters with which the provider redirected the browser."""

    state: str
    code: str = ""
    iss: str | None = None
    error: str = ""
    error_description: str = ""


class SingleSignOn:
    """Runs sign-ins through the provider, and periodically confirms their sessions.

    The ``on_change`` callback makes all nodes recheck their sessions and access rights.
    """

    def __init__(
        self,
        settings: LiveSettings,
        store: Store,
        now_ms: Callable[[], int],
        on_change: Callable[[], None],
    ) -> None:
        self._settings = settings
        self._store = store
        self._now_ms = now_ms
        self._on_change = on_change
        self._cipher = settings.sources.cipher
        file = settings.file_config
        self._http = CheckedHttpClient(internal=file.sso.internal, proxy=file.outgoing_proxy)
        self._provider: IdentityProvider | None = None
        self.check_task = PeriodicTask(
            "check single sign-on sessions", self.check_sessions, lambda: POLL_INTERVAL_S
        )
        if settings.config.sso.enabled:
            self.check_task.run_soon()  # sessions may have expired while the cluster was down

    async def close(self) -> None:
        await self._http.close()

    async def provider(self, *, testing: bool = False) -> IdentityProvider:
        """Return the provider, or raise `SsoError` if it must not be contacted."""
        config, secret = self._settings.config.sso, self._settings.merged.cards[SSO].secret
        if not (config.issuer if testing else config.active_issuer):
            raise SsoError("no provider is set up")
        if await self._store.read(restore_hold.is_held):
            raise SsoError("the restore is not confirmed yet; sign in with zmqchat user link")
        provider = self._provider
        if provider is None or (provider.config, provider.secret) != (config, secret):
            provider = IdentityProvider(config, secret, self._http, lambda: self._now_ms() / 1000)
            self._provider = provider
        return provider

    async def test(self) -> None:
        """Probe the provider, even if single sign-on is still off. Raises `SsoError`."""
        provider = await self.provider(testing=True)
        contact = self._store.health.begin(ServiceKind.SSO)
        try:
            await provider.discover(max_age_s=0)
            await provider.check_client()
        except SsoError as error:
            contact.unreachable(error.detail)
            raise
        contact.reached()

    @contextlib.contextmanager
    def _record_failures(self, *, ignore: type[SsoError]) -> Iterator[Attempt]:
        """Report errors to the health record, except those that concern only one user."""
        contact = self._store.health.begin(ServiceKind.SSO)
        try:
            yield contact
        except ignore:
            raise
        except ProviderUnreachableError as error:
            contact.unreachable(error.detail)
            raise
        except SsoError as error:
            contact.failed(error.detail)
            raise

    def _require_groups(self, user: ProviderUser) -> None:
        """Raise `SsoError` if the user's groups are unknown, and rights depend on groups."""
        config = self._settings.config
        if user.groups_problem and (
            config.sso.uses_groups or any(team.sso_groups for team in config.teams)
        ):
            raise SsoError(f"unknown groups: {user.groups_problem}")

    # Signing in.

    async def start(self, redirect_uri: str, link_sign_in_id: str) -> tuple[str, str]:
        """Return the URL of the provider's sign-in page, and the cookie with the attempt."""
        provider = await self.provider()
        request = AuthorizationRequest(redirect_uri, *(secrets.token_urlsafe() for _ in range(3)))
        expires_at_ms = self._now_ms() + ATTEMPT_TTL_S * 1000
        attempt = msgspec.json.encode(
            SsoAttempt(provider.issuer, request, expires_at_ms, link_sign_in_id)
        )
        cookie = self._cipher.encrypt(attempt.decode(), _ATTEMPT_PURPOSE)
        with self._record_failures(ignore=RequestRejectedError):
            return await provider.authorization_url(request), cookie

    async def redeem_attempt(self, cookie: str, state: str) -> SsoAttempt:
        """Return the attempt stored in the cookie, and mark it as used to prevent a replay."""
        decrypted = self._cipher.decrypt(cookie, _ATTEMPT_PURPOSE)
        attempt = None if decrypted is None else msgspec.json.decode(decrypted, type=SsoAttempt)
        if attempt is None or attempt.expires_at_ms < self._now_ms():
            raise SsoError("the sign-in has expired, or was started in another browser")
        if not secrets.compare_digest(attempt.request.state.encode(), state.encode()):
            raise SsoError("the response's state belongs to another sign-in")
        if not await self._store.write(sso_sessions.consume_state, state, attempt.expires_at_ms):
            raise SsoError("replay: this response was already used")
        return attempt

    async def complete(
        self, attempt: SsoAttempt, response: AuthorizationResponse, link_to: str | None
    ) -> tuple[AccountRecord, str]:
        """Redeem the code; return the account and the id of its new sign-in."""
        provider = await self.provider()
        if attempt.issuer != provider.issuer:
            raise SsoError("provider mix-up: the sign-in was started with another provider")
        await provider.check_response_issuer(response.iss)
        if not response.code:
            reason = f"{response.error!r:.40}: {response.error_description!r:.200}"
            raise SsoError(f"the provider returned {reason}")
        with self._record_failures(ignore=RequestRejectedError) as contact:  # a code can be made up
            tokens = await provider.redeem(response.code, attempt.request)
            user, sid = await provider.identify(tokens, attempt.request.nonce)
            self._require_groups(user)
            contact.succeeded()
        encrypted = ""
        if tokens.refresh_token:
            encrypted = self._cipher.encrypt(tokens.refresh_token, _refresh_purpose(provider))
        else:
            log.warning("sso: the provider sent no refresh token; the session ends within an hour")
        session = NewSsoSession(secrets.token_hex(12), sid, encrypted)
        account = await self._store.write(
            sso_accounts.sign_in, self._settings.config, user, session, link_to
        )
        self._on_change()
        await self._settings.reload_if_stale(account)
        return account, session.sign_in

    # Ending sessions.

    async def log_out(self, logout_token: str) -> None:
        token = await (await self.provider()).read_logout_token(logout_token)
        if not await self._store.write(
            sso_sessions.log_out,
            subject=token.sub,
            sid=token.sid or "",
            token_id=token.jti,
            expires_at_ms=int(token.logout_expiry_s * 1000),
        ):
            raise SsoError("replay: this logout token was already used")
        self._on_change()

    async def check_sessions(self) -> None:
        """End expired sessions, and ask the provider about a batch that is due for confirmation.

        This runs as a separate task, so that a slow provider cannot delay other periodic jobs.
        """
        due = []
        for session in await self._store.read(sso_sessions.read):
            if reason := self._reason_to_end(session):
                await self._end(session, reason)
            elif not session.refresh_token:
                await self._handle_unconfirmed(session, "the provider sent no refresh token")
            elif session.is_check_due(self._now_ms()):
                due.append(session)
        if due:
            due.sort(key=lambda session: session.check_at_ms)
            checks = map(self._check, due[:CHECK_BATCH])
            results = await asyncio.gather(*checks, return_exceptions=True)
            for result, count in collections.Counter(results).items():
                if isinstance(result, str):
                    log.warning("sso: cannot confirm %d session(s), will retry: %s", count, result)
                elif result is not None:  # this task must survive, or sessions would never end
                    log.error("sso: cannot check a session, will retry", exc_info=result)
            causes = [result for result in results if isinstance(result, str)]
            if len(causes) == CHECK_BATCH:  # a provider that hangs must not extend the others
                for session in due[CHECK_BATCH:]:
                    await self._handle_unconfirmed(session, causes[0])
            self._on_change()
        if len(due) > CHECK_BATCH:
            self.check_task.run_soon()

    def _reason_to_end(self, session: SsoSession) -> str | None:
        if session.issuer is None or session.issuer != self._settings.config.sso.active_issuer:
            return "the provider is no longer in use"
        is_unused = session.has_successor and not session.has_device
        if is_unused and session.is_check_due(self._now_ms()):
            return "signed out"
        return None

    async def _check(self, session: SsoSession) -> str | None:
        """Confirm or end a session. If the provider gives no verdict, return the cause."""
        if not await self._store.write(sso_sessions.claim, session):
            return None
        try:
            await self._refresh(session)
        except GrantRejectedError as error:
            await self._end(session, error.detail)
        except SsoError as error:
            await self._handle_unconfirmed(session, error.detail)
            return error.detail
        except Refused as refused:
            await self._end(session, refused.text)
        except Exception:
            await self._handle_unconfirmed(session, "internal error")
            raise
        return None

    async def _handle_unconfirmed(self, session: SsoSession, cause: str) -> None:
        """Sign the browser out within an hour, but continue alerts: the user was not refused."""
        unconfirmed_ms = self._now_ms() - session.confirmed_at_ms
        if unconfirmed_ms >= sso_sessions.END_AFTER_MS:
            await self._end(session, f"not confirmed for a week: {cause}")
        elif unconfirmed_ms >= sso_sessions.LAPSE_AFTER_MS and not session.has_lapsed:
            await self._store.write(sso_sessions.lapse, session, f"not confirmed in time: {cause}")
            self._on_change()

    async def _refresh(self, session: SsoSession) -> None:
        provider = await self.provider()
        refresh_token = self._cipher.decrypt(session.refresh_token, _refresh_purpose(provider))
        if refresh_token is None:
            raise SsoError("cannot decrypt the refresh token; check ZMQCHAT_SECRET")
        with self._record_failures(ignore=GrantRejectedError) as contact:
            tokens = await provider.refresh(refresh_token.decode())
            # Store a new token first, since the old one may now be invalid. An unchanged token is
            # encrypted again, which moves it to the current cluster secret.
            current = tokens.refresh_token or refresh_token.decode()
            encrypted = self._cipher.encrypt(current, _refresh_purpose(provider))
            await self._store.write(sso_sessions.set_refresh_token, session, encrypted)
            user = await provider.identify_after_refresh(
                tokens, session.subject or "", had_groups=bool(session.groups)
            )
            self._require_groups(user)
            contact.succeeded()
        await self._store.write(sso_accounts.confirm, self._settings.config, user, session)

    async def _end(self, session: SsoSession, reason: str) -> None:
        await self._store.write(sso_sessions.end, session, reason)
        self._on_change()


def _refresh_purpose(provider: IdentityProvider) -> str:
    """Bind a refresh token to its issuer, so that it is never sent to another provider."""
    return f"sso refresh {provider.issuer}"
