"""Short-lived secrets that all nodes share for one account, such as an access token."""

import asyncio
import collections
import secrets
from collections.abc import Awaitable, Callable
from typing import NamedTuple

import msgspec

from zmqchat.config.cards import CardId
from zmqchat.features.messengers.interface.errors import OutageError, UnconfirmedError
from zmqchat.settings.encryption import SecretCipher
from zmqchat.store.database import Store
from zmqchat.store.jobs import leases
from zmqchat.store.settings import shared_values

CREATE_TIMEOUT_S = 0.9 * leases.LEASE_MS / 1000  # so that the lease needs no renewal
WAIT_TIMEOUT_S = 2 * leases.LEASE_MS / 1000  # outlasts the lease of a crashed node
WAIT_INTERVAL_S = 0.1

Create = Callable[[], Awaitable[tuple[str, float]]]  # returns a value, and its lifetime in seconds


class _Entry(NamedTuple):
    value: str
    expires_at_ms: int


class SharedValues:
    """A value can be read only with the ``credentials`` that it was stored with."""

    def __init__(
        self,
        store: Store,
        cipher: SecretCipher,
        now_ms: Callable[[], int],
        card: CardId,
        credentials: str,
    ) -> None:
        self._store = store
        self._cipher = cipher
        self._now_ms = now_ms
        self._card = card
        self._purpose = f"shared {card} {credentials}"
        self._cached: dict[str, _Entry] = {}
        self._replaced: dict[str, str] = {}
        self._locks: dict[str, asyncio.Lock] = collections.defaultdict(asyncio.Lock)

    @property
    def recent(self) -> list[str]:
        """The values that an error may quote."""
        return [*(entry.value for entry in self._cached.values()), *self._replaced.values()]

    async def read(self, name: str) -> str | None:
        encrypted = await self._store.read(shared_values.read, self._card, name)
        if not (decrypted := self._cipher.decrypt(encrypted or "", f"{self._purpose} {name}")):
            return None
        self._remember(name, msgspec.json.decode(decrypted, type=_Entry))
        return self._get_cached(name)

    async def write(self, name: str, value: str, ttl_s: float) -> None:
        entry = _Entry(value, self._now_ms() + int(ttl_s * 1000))
        self._remember(name, entry)
        text = msgspec.json.encode(entry).decode()
        encrypted = self._cipher.encrypt(text, f"{self._purpose} {name}")
        await self._store.write(shared_values.write, self._card, name, encrypted)

    async def get(self, name: str, create: Create, stale: str | None) -> str:
        try:
            async with asyncio.timeout(WAIT_TIMEOUT_S), self._locks[name]:
                if (value := self._get_cached(name)) and value != stale:
                    return value
                return await self._read_or_create(name, create, stale)
        except (TimeoutError, UnconfirmedError) as error:
            # The request that needs the value has not left, so it can be repeated.
            raise OutageError(f"cannot get the {name}: {str(error) or 'timeout'}") from None

    async def _read_or_create(self, name: str, create: Create, stale: str | None) -> str:
        key = f"creates_{self._card.item_id}_{name}"
        lease = leases.Lease(self._store, key, secrets.token_hex(8))
        try:
            while not (value := await self.read(name)) or value == stale:
                if lease.is_held:
                    async with asyncio.timeout(CREATE_TIMEOUT_S):
                        value, ttl_s = await create()
                    await self.write(name, value, ttl_s)
                    break
                if not await lease.acquire_or_renew():
                    await asyncio.sleep(WAIT_INTERVAL_S)
            return value
        finally:
            await lease.release()

    def _remember(self, name: str, entry: _Entry) -> None:
        if (former := self._cached.get(name, entry)).value != entry.value:
            self._replaced[name] = former.value
        self._cached[name] = entry

    def _get_cached(self, name: str) -> str | None:
        entry = self._cached.get(name)
        return entry.value if entry and self._now_ms() < entry.expires_at_ms else None
