"""Nonces of used tickets."""

import asyncio
from pathlib import Path

import pytest

from tests.store.stores import TempDatabase
from tests.web.one_node import one_node
from zmqchat.web.auth.nonces import Nonces, SharedNonces


def test_a_nonce_is_used_once() -> None:
    """A second use is rejected; other nonces are unaffected."""
    nonces = Nonces()
    assert nonces.use("a", expires_at_ms=100, now_ms=0)
    assert not nonces.use("a", expires_at_ms=100, now_ms=99)
    assert nonces.use("b", expires_at_ms=100, now_ms=99)


@pytest.mark.long
async def test_shared_nonces_are_used_once_by_concurrent_callers(
    tmp_path: Path, db: TempDatabase
) -> None:
    async with one_node(tmp_path, database=db.url) as node:
        first, second = SharedNonces(node.services.store), SharedNonces(node.services.store)

        async def count_uses(nonce: str, expires_at_ms: int = 2**50) -> int:
            uses = (nonces.use(nonce, expires_at_ms) for nonces in (first, first, second))
            return sum(await asyncio.gather(*uses))

        assert set(await asyncio.gather(*(count_uses(str(n)) for n in range(500)))) == {1}
        assert await count_uses("0") == 0
        assert await count_uses("expired", 1) == 0


def test_nonces_are_forgotten_when_their_tickets_expire() -> None:
    nonces = Nonces()
    for number in range(100):
        assert nonces.use(f"n{number}", expires_at_ms=100 + number, now_ms=number)
    assert len(nonces) == 100
    assert nonces.use("late", expires_at_ms=400, now_ms=198)
    assert len(nonces) == 2
    assert not nonces.use("n99", expires_at_ms=199, now_ms=198)
