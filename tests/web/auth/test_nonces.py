"""Nonces of used tickets."""

from __future__ import annotations

from zmqchat.web.auth.nonces import Nonces


def test_a_nonce_is_used_once() -> None:
    """A second use is rejected; other nonces are unaffected."""
    nonces = Nonces()
    assert nonces.use("a", expires_at_ms=100, now_ms=0)
    assert not nonces.use("a", expires_at_ms=100, now_ms=99)
    assert nonces.use("b", expires_at_ms=100, now_ms=99)


def test_nonces_are_forgotten_when_their_tickets_expire() -> None:
    nonces = Nonces()
    for number in range(100):
        assert nonces.use(f"n{number}", expires_at_ms=100 + number, now_ms=number)
    assert len(nonces) == 100
    assert nonces.use("late", expires_at_ms=400, now_ms=198)
    assert len(nonces) == 2
    assert not nonces.use("n99", expires_at_ms=199, now_ms=198)
