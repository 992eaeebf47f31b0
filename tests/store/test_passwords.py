"""Passwords: what they may be, and how they are checked."""

from __future__ import annotations

import unicodedata

import pytest

from zmqchat.errors import Refused
from zmqchat.store import passwords
from zmqchat.store.passwords import check_password, hash_password, verify_password


def test_a_password_is_known_by_its_hash() -> None:
    """The same password has another hash each time, and no other password goes with any."""
    one, two = hash_password("correct horse"), hash_password("correct horse")
    assert one != two
    assert one.startswith("$argon2id$v=19$m=19456,t=2,p=1$")
    assert verify_password(one, "correct horse")
    assert verify_password(two, "correct horse")
    assert not verify_password(one, "Correct horse")


def test_it_does_not_matter_how_a_keyboard_writes_an_accent() -> None:
    """A letter with its accent is the same as the letter and then the accent."""
    known = hash_password(unicodedata.normalize("NFC", "pässwörter"))
    assert verify_password(known, unicodedata.normalize("NFD", "pässwörter"))


def test_where_nothing_is_known_the_work_is_done_all_the_same(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Nobody gets in, not even by what the dummy was made of, and the hash is computed."""
    checked: list[str] = []

    class Watched:
        def verify(self, known: str, password: bytes) -> bool:
            checked.append(known)
            return hasher.verify(known, password)

    hasher = passwords._hasher
    nobodys = passwords._dummy_hash()
    monkeypatch.setattr(passwords, "_hasher", Watched())
    assert not verify_password(None, "dummy password for timing")
    assert checked == [nobodys]
    assert not verify_password("no hash at all", "correct horse")


def test_a_book_is_not_hashed() -> None:
    """What is longer than any password may be is wrong without any work."""
    assert not verify_password(hash_password("x" * 2000), "x" * 2000)


@pytest.mark.parametrize(
    ("password", "problem"),
    [
        ("x" * 7, "the password has 7 characters; expected 8 to 1024"),
        ("x" * 1025, "the password has 1025 characters; expected 8 to 1024"),
        ("xxxxxxxx", "repeats a single character"),
        ("correct\nhorse", "contains a control character"),
        ("Super_Admin", "is the same as the account name"),
    ],
)
def test_what_is_no_password(password: str, problem: str) -> None:
    """Each rule has its own words, which do not repeat the password."""
    with pytest.raises(Refused, match=problem) as refused:
        check_password(password, "super_admin")
    assert password not in refused.value.text


def test_what_is_a_password() -> None:
    """Any other text, spaces and all of Unicode included."""
    for password in ("correct horse", "12345679", "密码密码密码密马", "x" * 1023 + "y"):
        assert check_password(password, "Ann") == password
