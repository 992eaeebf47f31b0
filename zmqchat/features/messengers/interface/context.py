"""What a node gives a messenger: its settings, a checked HTTP client, and shared values."""

import dataclasses
from collections.abc import Callable, Mapping
from typing import NamedTuple
from urllib.parse import quote, quote_plus

from zmqchat.config import MessengerConfig, formats
from zmqchat.features.messengers.interface.errors import OutageError, UnconfirmedError
from zmqchat.features.messengers.interface.kinds import MessengerKind
from zmqchat.features.messengers.interface.shared import Create, SharedValues
from zmqchat.outbound.http import CheckedHttpClient, HttpFailure, HttpResponse, Upload
from zmqchat.timeouts import scaled

MAX_RESPONSE_BYTES = 2**20
TIMEOUT_S = scaled(20.0)
_NOT_PUBLIC = "the address is not public; allow it with messenger_urls in nodes.yaml"


class AccountProblem(NamedTuple):
    """Why an account's settings cannot be used; the arguments of an `OutageError`."""

    text: str
    code: str = "settings"


@dataclasses.dataclass(frozen=True, repr=False)
class AccountSettings:
    """Everything that an account's `Messenger` is replaced for when it changes."""

    kind: MessengerKind
    config: MessengerConfig
    values: Mapping[str, str]  # for each field; a switch is "true" or "false"
    api_url: str
    trusted_origins: frozenset[str]  # from nodes.yaml; they may be internal, and use HTTP
    problem: AccountProblem | None


class NodeAccess(NamedTuple):
    """What all accounts on a node share."""

    public_client: CheckedHttpClient
    internal_client: CheckedHttpClient
    public_url: Callable[[], str]
    now_ms: Callable[[], int]


class MessengerContext:
    """One account's view of the node. With a ``problem``, it makes no requests."""

    def __init__(self, settings: AccountSettings, node: NodeAccess, shared: SharedValues) -> None:
        self.settings = settings
        self.config = settings.config
        self.values = settings.values
        self.api_url = settings.api_url
        self.problem = settings.problem
        self.now_ms = node.now_ms
        self._node = node
        self._shared = shared

    @property
    def name(self) -> str:
        return self.config.name or self.settings.kind.title

    @property
    def is_automatic(self) -> bool:
        """Whether the account sends automatic messages."""
        automatic = self.config.automatic
        return self.settings.kind.sends_automatic if automatic is None else automatic

    @property
    def public_url(self) -> str:
        return self._node.public_url()

    @property
    def hook_url(self) -> str:
        return f"{self.public_url}/api/messengers/{self.config.id}/hook"

    async def fetch(
        self,
        url: str,
        *,
        body: bytes | Upload | None = None,
        headers: Mapping[str, str] | None = None,
        max_bytes: int = MAX_RESPONSE_BYTES,
        timeout_s: float = TIMEOUT_S,
    ) -> HttpResponse:
        """Return any response. Raise `OutageError` if nothing left, else `UnconfirmedError`."""
        try:
            return await self._client_for(url).fetch(
                url,
                body=body,
                headers=dict(headers or {}),
                max_bytes=max_bytes,
                timeout_s=timeout_s,
            )
        except HttpFailure as failure:
            if failure.is_not_public:
                raise OutageError(_NOT_PUBLIC, "not_public") from None
            error_class = UnconfirmedError if failure.has_left else OutageError
            raise error_class(self.redact(str(failure))) from None

    def _client_for(self, url: str) -> CheckedHttpClient:
        if self.problem:
            raise OutageError(*self.problem)
        origin = formats.origin_of(url)
        if origin in self.settings.trusted_origins:
            return self._node.internal_client
        if not origin.startswith("https://"):
            raise OutageError("expected a valid URL with https://", "not_public")
        return self._node.public_client

    def redact(self, text: str) -> str:
        """Remove the account's secrets and shared values, also as they appear in URLs."""
        secrets = [self.values[one.name] for one in self.settings.kind.fields if one.is_secret]
        for secret in sorted(filter(None, secrets + self._shared.recent), key=len, reverse=True):
            for spelling in (secret, quote(secret), quote_plus(secret)):
                text = text.replace(spelling, "[secret]")
        return text

    async def read_shared(self, name: str) -> str | None:
        """Return what any node has written, unless it has expired or the values have changed."""
        return await self._shared.read(name)

    async def write_shared(self, name: str, value: str, ttl_s: float) -> None:
        """Store an encrypted value. Use only a few fixed names, of at most 32 characters."""
        await self._shared.write(name, value, ttl_s)

    async def get_shared(self, name: str, create: Create, stale: str | None = None) -> str:
        """Return a shared value. If it is missing or equals ``stale``, one node creates it."""
        return await self._shared.get(name, create, stale)
