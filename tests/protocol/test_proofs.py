"""Proofs that a reconnecting page continues its login."""

import re

from hypothesis import example, given
from hypothesis import strategies as st

from zmqchat.protocol.client_events import PROOF_PREFIX
from zmqchat.protocol.tokens import Proofs, find_proof

SECRET = b"s" * 32
names = st.text(st.characters(codec="utf-8", exclude_categories=["Cc"]), min_size=1, max_size=20)


@given(names, names, names)
def test_proof_is_bound_to_user_and_secret(user: str, session: str, other: str) -> None:
    proof = Proofs(SECRET).make(user, session)
    assert Proofs(SECRET).check(user, proof) == session
    assert (Proofs(SECRET).check(other, proof) is None) == (other != user)
    assert Proofs(b"t" * 32).check(user, proof) is None


@given(st.text(max_size=80))
@example("0/")
def test_arbitrary_text_is_rejected_without_exception(text: str) -> None:
    assert Proofs(SECRET).check("u1", text) is None


@given(names, names, st.integers(0, 200), st.sampled_from("AZaz09-_"))
def test_modified_proof_is_rejected(user: str, session: str, place: int, to: str) -> None:
    proof = Proofs(SECRET).make(user, session)
    place %= len(proof)
    changed = proof[:place] + to + proof[place + 1 :]
    assert Proofs(SECRET).check(user, changed) in {None, session}
    if changed[: len(proof) - 1] != proof[: len(proof) - 1]:
        assert Proofs(SECRET).check(user, changed) is None


@given(names, names)
def test_proof_is_valid_subprotocol(user: str, session: str) -> None:
    proof = Proofs(SECRET).make(user, session)
    assert re.fullmatch("[A-Za-z0-9_-]+", proof)
    assert find_proof(f"zmqchat.v1, {PROOF_PREFIX}{proof}") == proof
    assert find_proof("zmqchat.v1") is None
    assert find_proof("") is None


def test_proof_without_a_login_continues_none() -> None:
    """Otherwise a standby session that becomes active would count as a superseded login."""
    proofs = Proofs(b"s" * 32)
    proof = proofs.make_without_login("ann")
    assert proofs.check("ann", proof) is None
    assert proofs.is_for_user("ann", proof)
    assert not proofs.is_for_user("ben", proof)
    assert not Proofs(b"x" * 32).is_for_user("ann", proof)
