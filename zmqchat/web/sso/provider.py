"""OpenID Connect client: discovery, the authorization code flow with PKCE, and token refresh."""

from __future__ import annotations

import base64
import contextlib
import hashlib
import math
import secrets
from collections.abc import Callable
from typing import NamedTuple, TypeVar
from urllib.parse import quote, urlencode

import msgspec
from tornado.httputil import url_concat

from zmqchat.config.formats import HTTP_URL
from zmqchat.config.sso import SsoConfig
from zmqchat.outbound.outbound import CheckedHttpClient
from zmqchat.protocol.customer_profile import is_email
from zmqchat.store.sso_accounts import ProviderUser
from zmqchat.web.sso.tokens import (
    GOOGLE_ISSUER,
    Claims,
    ProviderToken,
    SigningKeyError,
    SsoError,
    find_groups,
    verify_signature,
)

CACHE_S = 300  # for the discovery document and the keys
# Throttles key reloads, which anyone can trigger by sending a logout token with an unknown key.
MIN_RELOAD_S = 5
MAX_RESPONSE_BYTES = 256 * 1024
# With ``prompt=consent``, Entra ID blocks users in tenants where only admins may consent.
ENTRA_PREFIX = "https://login.microsoftonline."

T = TypeVar("T")


class GrantRejectedError(SsoError):
    """The provider no longer accepts a code or refresh token."""


class ClientRejectedError(SsoError):
    """The provider does not accept the client ID or secret."""


OAUTH_ERRORS: dict[str, type[SsoError]] = {
    "invalid_grant": GrantRejectedError,
    "invalid_client": ClientRejectedError,
    "unauthorized_client": ClientRejectedError,  # Keycloak's response to a wrong secret
}


class Discovery(msgspec.Struct):
    """The provider's discovery document."""

    issuer: str
    authorization_endpoint: str
    token_endpoint: str
    jwks_uri: str
    id_token_signing_alg_values_supported: list[str]
    userinfo_endpoint: str | None = None
    token_endpoint_auth_methods_supported: list[str] = []
    authorization_response_iss_parameter_supported: bool = False


class TokenResponse(msgspec.Struct):
    """The response of the token endpoint."""

    access_token: str
    id_token: str | None = None
    refresh_token: str | None = None


class _KeySet(msgspec.Struct):
    keys: list[Claims]


class _OAuthFailure(msgspec.Struct):
    error: str
    error_description: str = ""


class AuthorizationRequest(NamedTuple):
    """The values that bind the provider's response to one sign-in attempt."""

    redirect_uri: str
    state: str
    nonce: str
    verifier: str


class IdentityProvider:
    """One provider with fixed settings. Methods raise `SsoError` on failure."""

    def __init__(
        self,
        config: SsoConfig,
        secret: bytes | None,
        http: CheckedHttpClient,
        now_s: Callable[[], float],
    ) -> None:
        self.config = config
        self.secret = secret
        self.issuer = config.issuer or ""
        self._client_id = config.client_id or ""
        self._http = http
        self._now_s = now_s
        self._discovery: Discovery | None = None
        self._keys: list[Claims] = []
        self._loaded_at_s = -math.inf

    async def discover(self, max_age_s: float = CACHE_S) -> Discovery:
        """Return the discovery document. Reload it and the keys if older than ``max_age_s``."""
        if self._discovery is None or abs(self._now_s() - self._loaded_at_s) >= max_age_s:
            url = f"{self.issuer.rstrip('/')}/.well-known/openid-configuration"
            discovery = await self._request(Discovery, url, {})
            if discovery.issuer != self.issuer:
                raise SsoError(
                    f"the provider's issuer is {discovery.issuer!r:.200}; check sso.issuer"
                )
            self._check_url(discovery.authorization_endpoint)
            self._keys = (await self._request(_KeySet, discovery.jwks_uri, {})).keys
            self._discovery, self._loaded_at_s = discovery, self._now_s()
        return self._discovery

    async def authorization_url(self, request: AuthorizationRequest) -> str:
        scopes = dict.fromkeys(["openid", *self.config.scopes.split()])
        challenge = hashlib.sha256(request.verifier.encode()).digest()
        query = {
            "response_type": "code",
            "client_id": self._client_id,
            "redirect_uri": request.redirect_uri,
            "state": request.state,
            "nonce": request.nonce,
            "code_challenge": base64.urlsafe_b64encode(challenge).decode().rstrip("="),
            "code_challenge_method": "S256",
        }
        if self.issuer == GOOGLE_ISSUER:  # Google uses other parameters to request a refresh token
            scopes.pop("offline_access", None)
            query |= {"access_type": "offline", "prompt": "consent"}
        elif "offline_access" in scopes and not self.issuer.startswith(ENTRA_PREFIX):
            query["prompt"] = "consent"  # OpenID Connect Core, section 11
        endpoint = (await self.discover()).authorization_endpoint
        return url_concat(endpoint, query | {"scope": " ".join(scopes)})

    async def check_response_issuer(self, issuer: str | None) -> None:
        """Check the ``iss`` parameter of an authorization response (RFC 9207)."""
        is_required = (await self.discover()).authorization_response_iss_parameter_supported
        if issuer != self.issuer and (is_required or issuer is not None):
            raise SsoError(f"provider mix-up: the response is from {issuer!r:.100}")

    async def redeem(self, code: str, request: AuthorizationRequest) -> TokenResponse:
        return await self._request_tokens(
            grant_type="authorization_code",
            code=code,
            redirect_uri=request.redirect_uri,
            code_verifier=request.verifier,
        )

    async def check_client(self, redirect_uri: str) -> None:
        """Test the client ID and secret by redeeming a random code.

        Wrong credentials go undetected if the provider validates the code before the credentials.
        """
        code = secrets.token_urlsafe()
        try:
            await self.redeem(code, AuthorizationRequest(redirect_uri, "", "", verifier=code))
        except ClientRejectedError as error:
            raise SsoError(f"check the client ID and secret: {error.detail}") from None
        except SsoError:
            pass  # providers reject the code with various errors

    async def refresh(self, refresh_token: str) -> TokenResponse:
        return await self._request_tokens(grant_type="refresh_token", refresh_token=refresh_token)

    async def identify(self, tokens: TokenResponse, nonce: str) -> tuple[ProviderUser, str]:
        """Return the user who has signed in, and the provider's session id."""
        token, claims = await self._verify(tokens.id_token or "")
        token.check_id_token()
        if token.nonce != nonce:
            raise SsoError("the ID token's nonce belongs to another sign-in")
        return await self._load_user(token.sub, claims, tokens), token.sid or ""

    async def identify_after_refresh(self, tokens: TokenResponse, subject: str) -> ProviderUser:
        """Return the user's details after a refresh. The response need not have an ID token."""
        claims: Claims = {}
        if tokens.id_token:
            token, claims = await self._verify(tokens.id_token)
            token.check_id_token()
            if token.sub != subject:
                raise SsoError("the refreshed ID token is for another user")
        return await self._load_user(subject, claims, tokens)

    async def read_logout_token(self, text: str) -> ProviderToken:
        token, _ = await self._verify(text, MIN_RELOAD_S)
        token.check_logout_token(self._now_s())
        return token

    async def _load_user(self, subject: str, claims: Claims, tokens: TokenResponse) -> ProviderUser:
        path, endpoint = self.config.groups_claim, (await self.discover()).userinfo_endpoint
        if endpoint and (find_groups(claims, path) is None or "name" not in claims):
            headers = {"Authorization": f"Bearer {tokens.access_token}"}
            details = await self._request(Claims, endpoint, headers)
            if details.get("sub") != subject:
                raise SsoError("the UserInfo response is for another user")
            claims = details | claims
        username, name, email = (
            str(claims.get(key) or "") for key in ("preferred_username", "name", "email")
        )
        if not is_email(email) or claims.get("email_verified") is False:
            email = ""
        groups = find_groups(claims, path) or frozenset()
        return ProviderUser(self.issuer, subject, username, name, email, groups)

    async def _verify(self, text: str, min_reload_s: float = 0) -> tuple[ProviderToken, Claims]:
        try:
            payload = await self._read_payload(text, CACHE_S)
        except SigningKeyError:
            payload = await self._read_payload(text, min_reload_s)
        token = _decode(ProviderToken, payload, "token")
        token.check(self.issuer, self._client_id, self._now_s())
        return token, _decode(Claims, payload, "token")

    async def _read_payload(self, text: str, max_age_s: float) -> bytes:
        algorithms = (await self.discover(max_age_s)).id_token_signing_alg_values_supported
        return verify_signature(text, self._keys, algorithms, self._now_s())

    async def _request_tokens(self, **fields: str | bytes) -> TokenResponse:
        discovery = await self.discover()
        methods = discovery.token_endpoint_auth_methods_supported
        headers = {"Content-Type": "application/x-www-form-urlencoded"}
        if self.secret is None:
            fields["client_id"] = self._client_id
        elif methods and "client_secret_basic" not in methods:
            fields |= {"client_id": self._client_id, "client_secret": self.secret}
        else:
            credentials = f"{quote(self._client_id, safe='')}:{quote(self.secret, safe='')}"
            headers["Authorization"] = f"Basic {base64.b64encode(credentials.encode()).decode()}"
        body = urlencode(fields).encode()
        return await self._request(TokenResponse, discovery.token_endpoint, headers, body)

    async def _request(
        self, kind: type[T], url: str, headers: dict[str, str], body: bytes | None = None
    ) -> T:
        self._check_url(url)
        headers = headers | {"Accept": "application/json"}
        result = await self._http.request(url, body, headers, MAX_RESPONSE_BYTES)
        if result.ok:
            return _decode(kind, result.response.encode(), f"response from {url}")
        if result.status is None:
            raise SsoError(f"cannot reach {url}: {result.response}")
        with contextlib.suppress(msgspec.DecodeError, RecursionError):
            failure = msgspec.json.decode(result.response, type=_OAuthFailure)
            text = (
                f"the provider returned {failure.error!r:.40}: {failure.error_description!r:.200}"
            )
            raise OAUTH_ERRORS.get(failure.error, SsoError)(text)
        raise SsoError(f"{url} returned status {result.status}")

    def _check_url(self, url: str) -> None:
        if not (HTTP_URL.is_valid(url) and (self.config.internal or url.startswith("https:"))):
            raise SsoError(f"expected an https:// URL, got {url!r:.200}")


def _decode(kind: type[T], data: bytes, label: str) -> T:
    try:
        return msgspec.json.decode(data, type=kind)
    except (msgspec.DecodeError, ValueError, RecursionError) as error:
        raise SsoError(f"invalid {label}: {error}") from None
