"""OpenID Connect client: discovery, the authorization code flow with PKCE, and token refresh."""

import base64
import math
import secrets
from collections.abc import Callable, Mapping
from http import HTTPStatus
from typing import NamedTuple
from urllib.parse import quote, urlencode, urlsplit

import msgspec
from tornado.httputil import url_concat

from zmqchat.config.formats import HTTP_URL
from zmqchat.config.sections.sso import SsoConfig
from zmqchat.outbound.outbound import CheckedHttpClient, code_grant, code_request
from zmqchat.store.accounts.sso_accounts import ProviderUser
from zmqchat.web.auth.sso.claims import describes_user, find_groups, read_user
from zmqchat.web.auth.sso.tokens import (
    GOOGLE_ISSUER,
    Claims,
    ProviderToken,
    SigningKeyError,
    SsoError,
    verify_signature,
)

CACHE_S = 300  # for the discovery document and the keys
# Throttles key reloads, which anyone can trigger by sending a logout token with an unknown key.
MIN_RELOAD_S = 5
MAX_RESPONSE_BYTES = 256 * 1024
# With ``prompt=consent``, Entra ID blocks users in tenants where only admins may consent.
ENTRA_HOSTS = {
    "login.microsoftonline.com",
    "login.microsoftonline.us",
    "login.partner.microsoftonline.cn",
    "sts.windows.net",  # the issuers of version 1.0
    "sts.chinacloudapi.cn",
}


class ProviderUnreachableError(SsoError):
    """The provider does not respond, or its discovery document or keys are unusable."""


class RequestRejectedError(SsoError):
    """The token endpoint works, and has answered with an OAuth error."""


class GrantRejectedError(RequestRejectedError):
    """The provider no longer accepts a code or refresh token, or the user that it belongs to."""


class ScopeRejectedError(RequestRejectedError):
    """The request names a scope that the user has not granted."""


class ClientRejectedError(SsoError):
    """The provider does not accept the client ID or secret."""


OAUTH_ERRORS: dict[str, type[SsoError]] = {
    "invalid_grant": GrantRejectedError,
    "access_denied": GrantRejectedError,
    "consent_required": GrantRejectedError,
    "interaction_required": GrantRejectedError,
    "login_required": GrantRejectedError,
    "invalid_scope": ScopeRejectedError,
    "invalid_client": ClientRejectedError,
    "unauthorized_client": ClientRejectedError,  # Keycloak's response to a wrong secret
    "server_error": SsoError,
    "temporarily_unavailable": SsoError,
}


class Discovery(msgspec.Struct):
    """The provider's discovery document."""

    issuer: str
    authorization_endpoint: str
    token_endpoint: str
    jwks_uri: str
    id_token_signing_alg_values_supported: list[str]
    userinfo_endpoint: str | None = None
    token_endpoint_auth_methods_supported: list[str] | None = None
    authorization_response_iss_parameter_supported: bool = False


class TokenResponse(msgspec.Struct):
    """The response of the token endpoint."""

    access_token: str
    id_token: str | None = None
    refresh_token: str | None = None


class _KeySet(msgspec.Struct):
    keys: list[Claims] = []


class _OAuthFailure(msgspec.Struct):
    error: str
    error_description: str | None = None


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
        self._scopes = dict.fromkeys(["openid", *config.scopes.split()])
        if self.issuer == GOOGLE_ISSUER:
            self._scopes.pop("offline_access", None)
        self._http = http
        self._now_s = now_s
        self._discovery: Discovery | None = None
        self._keys: list[Claims] = []
        self._loaded_at_s = -math.inf

    async def discover(self, max_age_s: float = CACHE_S) -> Discovery:
        """Return the discovery document. Reload it and the keys if older than ``max_age_s``."""
        if self._discovery is None or abs(self._now_s() - self._loaded_at_s) >= max_age_s:
            try:
                discovery, self._keys = await self._load_discovery()
            except SsoError as error:
                raise ProviderUnreachableError(error.detail) from None
            self._discovery, self._loaded_at_s = discovery, self._now_s()
        return self._discovery

    async def _load_discovery(self) -> tuple[Discovery, list[Claims]]:
        url = f"{self.issuer.rstrip('/')}/.well-known/openid-configuration"
        discovery = await self._request(Discovery, url, {})
        if discovery.issuer != self.issuer:
            raise SsoError(f"the provider's issuer is {discovery.issuer!r:.200}; check sso.issuer")
        self._check_url(discovery.authorization_endpoint)
        key_set = await self._request(_KeySet, discovery.jwks_uri, {})
        if not key_set.keys:
            raise SsoError("the provider publishes no signing key; create one there, for RS256")
        return discovery, key_set.keys

    async def authorization_url(self, request: AuthorizationRequest) -> str:
        query = code_request(self._client_id, request.redirect_uri, request.state, request.verifier)
        query["nonce"] = request.nonce
        if self.issuer == GOOGLE_ISSUER:  # Google uses other parameters to request a refresh token
            query |= {"access_type": "offline", "prompt": "consent"}
        elif "offline_access" in self._scopes and urlsplit(self.issuer).hostname not in ENTRA_HOSTS:
            query["prompt"] = "consent"  # OpenID Connect Core, section 11
        endpoint = (await self.discover()).authorization_endpoint
        return url_concat(endpoint, query | {"scope": " ".join(self._scopes)})

    async def check_response_issuer(self, issuer: str | None) -> None:
        """Check the ``iss`` parameter of an authorization response (RFC 9207)."""
        is_required = (await self.discover()).authorization_response_iss_parameter_supported
        if issuer != self.issuer and (is_required or issuer is not None):
            raise SsoError(f"provider mix-up: the response is from {issuer!r:.100}")

    async def redeem(self, code: str, request: AuthorizationRequest) -> TokenResponse:
        grant = code_grant(code, request.redirect_uri, request.verifier)
        return await self._request_tokens(**grant)

    async def check_client(self) -> None:
        """Test the token endpoint, the client ID and the secret with a random refresh token.

        Wrong credentials go undetected if the provider validates the token before them.
        """
        value = secrets.token_urlsafe()
        try:
            await self._request_tokens(grant_type="refresh_token", refresh_token=value)
        except RequestRejectedError:
            pass
        except ProviderUnreachableError:
            raise
        except SsoError as error:
            # The client may not be allowed to refresh. A code is only the second choice, because
            # authentik answers an unknown redirect URI with invalid_client.
            try:
                await self.redeem(value, AuthorizationRequest(self.issuer, "", "", verifier=value))
            except RequestRejectedError:
                pass
            except SsoError:
                raise error from None

    async def refresh(self, refresh_token: str) -> TokenResponse:
        """Send the scopes too: Entra ID returns an ID token only if ``openid`` is requested."""
        fields = {"grant_type": "refresh_token", "refresh_token": refresh_token}
        try:
            return await self._request_tokens(**fields, scope=" ".join(self._scopes))
        except ScopeRejectedError:  # it was added after the sign-in, or the provider ignored it
            return await self._request_tokens(**fields)

    async def identify(self, tokens: TokenResponse, nonce: str) -> tuple[ProviderUser, str]:
        """Return the user who has signed in, and the provider's session id."""
        token, claims = await self._verify(tokens.id_token or "")
        token.check_id_token()
        if token.nonce != nonce:
            raise SsoError("the ID token's nonce belongs to another sign-in")
        claims = await self._add_user_info(token.sub, claims, tokens)
        return read_user(self.issuer, token.sub, claims, self.config.groups_claim), token.sid or ""

    async def identify_after_refresh(
        self, tokens: TokenResponse, subject: str, *, had_groups: bool
    ) -> ProviderUser:
        """Return the user's details. The ID token of a refresh may be minimal, or missing."""
        id_token: Claims = {}
        if tokens.id_token:
            token, id_token = await self._verify(tokens.id_token)
            token.check_id_token()
            if token.sub != subject:
                raise SsoError("the refreshed ID token is for another user")
        claims = await self._add_user_info(subject, id_token, tokens)
        path = self.config.groups_claim
        user = read_user(self.issuer, subject, claims, path)
        if had_groups and find_groups(claims, path) is None and not describes_user(id_token):
            problem = f"the provider omits the claim {path!r} after a refresh"
            return user._replace(groups_problem=user.groups_problem or problem)
        return user

    async def read_logout_token(self, text: str) -> ProviderToken:
        token, _ = await self._verify(text, MIN_RELOAD_S)
        token.check_logout_token(self._now_s())
        return token

    async def _add_user_info(self, subject: str, claims: Claims, tokens: TokenResponse) -> Claims:
        """Complete an ID token's claims from the UserInfo endpoint, if it lacks groups or name."""
        endpoint = (await self.discover()).userinfo_endpoint
        has_groups = find_groups(claims, self.config.groups_claim) is not None
        if not endpoint or (has_groups and "name" in claims):
            return claims
        headers = {"Authorization": f"Bearer {tokens.access_token}"}
        try:
            details = await self._request(Claims, endpoint, headers)
        except SsoError as error:  # only the token endpoint can refuse a user or the client
            raise SsoError(f"UserInfo: {error.detail}") from None
        if details.get("sub") != subject:
            raise SsoError("the UserInfo response is for another user")
        return details | {key: value for key, value in claims.items() if value is not None}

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
        if self.secret is None:
            return await self._post_grant(fields | {"client_id": self._client_id}, {})
        discovery = await self.discover()
        methods = discovery.token_endpoint_auth_methods_supported or ["client_secret_basic"]
        if "client_secret_basic" in methods:
            credentials = f"{quote(self._client_id, safe='')}:{quote(self.secret, safe='')}"
            basic = f"Basic {base64.b64encode(credentials.encode()).decode()}"
            try:
                return await self._post_grant(fields, {"Authorization": basic})
            except ClientRejectedError:
                # RFC 6749 requires the escapes, but LemonLDAP::NG decodes them only in a form.
                if "%" not in credentials or "client_secret_post" not in methods:
                    raise
        fields |= {"client_id": self._client_id, "client_secret": self.secret}
        return await self._post_grant(fields, {})

    async def _post_grant(
        self, fields: Mapping[str, str | bytes], headers: dict[str, str]
    ) -> TokenResponse:
        endpoint = (await self.discover()).token_endpoint
        headers = headers | {"Content-Type": "application/x-www-form-urlencoded"}
        return await self._request(TokenResponse, endpoint, headers, urlencode(fields).encode())

    async def _request[T](
        self, kind: type[T], url: str, headers: dict[str, str], body: bytes | None = None
    ) -> T:
        self._check_url(url)
        headers = headers | {"Accept": "application/json"}
        result = await self._http.request(url, body, headers, MAX_RESPONSE_BYTES)
        if result.ok:
            return _decode(kind, result.response.encode(), f"response from {url}")
        if result.status is None:
            raise ProviderUnreachableError(f"cannot reach {url} ({result.response})")
        raise _read_error(url, result.status, result.response)

    def _check_url(self, url: str) -> None:
        if not (HTTP_URL.is_valid(url) and (self.config.internal or url.startswith("https:"))):
            raise SsoError(f"expected an https:// URL, got {url!r:.200}")


def _read_error(url: str, status: int, body: str) -> SsoError:
    try:
        failure = msgspec.json.decode(body, type=_OAuthFailure)
    except msgspec.DecodeError, RecursionError:
        return SsoError(f"{url} returned status {status}")
    text = f"the provider returned {failure.error!r:.40}: {failure.error_description or ''!r:.200}"
    if status >= HTTPStatus.INTERNAL_SERVER_ERROR or status == HTTPStatus.TOO_MANY_REQUESTS:
        return SsoError(f"status {status}, {text}")
    default = RequestRejectedError if status == HTTPStatus.BAD_REQUEST else SsoError
    kind = OAUTH_ERRORS.get(failure.error, default)
    if (status, failure.error) == (HTTPStatus.UNAUTHORIZED, "access_denied"):
        kind = ClientRejectedError  # Auth0's response to a wrong secret
    if kind is RequestRejectedError and failure == _OAuthFailure("invalid_request"):
        kind = GrantRejectedError  # LemonLDAP::NG's response to a revoked token, without a reason
    return kind(f"check the client ID and secret: {text}" if kind is ClientRejectedError else text)


def _decode[T](kind: type[T], data: bytes, label: str) -> T:
    try:
        return msgspec.json.decode(data, type=kind)
    except (msgspec.DecodeError, ValueError, RecursionError) as error:
        raise SsoError(f"invalid {label}: {error}") from None
