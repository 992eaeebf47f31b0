"""Password rules, hashing and verification."""

import unicodedata

import pytest

from zmqchat.errors import Refused
from zmqchat.store.accounts import passwords
from zmqchat.store.accounts.passwords import hash_password, validate_new_password, verify_password


def test_hash_is_salted_and_matches_only_its_password() -> None:
    one, two = hash_password("correct horse"), hash_password("correct horse")
    assert one != two
    assert one.startswith("$argon2id$v=19$m=19456,t=2,p=1$")
    assert verify_password(one, "correct horse")
    assert verify_password(two, "correct horse")
    assert not verify_password(one, "Correct horse")


def test_composed_and_decomposed_accents_are_equal() -> None:
    known = hash_password(unicodedata.normalize("NFC", "pässwörter"))
    assert verify_password(known, unicodedata.normalize("NFD", "pässwörter"))


def test_missing_hash_is_computed_but_never_matches(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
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


def test_oversized_password_is_not_hashed() -> None:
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
def test_invalid_password_is_refused_without_echoing_it(password: str, problem: str) -> None:
    with pytest.raises(Refused, match=problem) as refused:
        validate_new_password(password, "super_admin")
    assert password not in refused.value.text


@pytest.mark.parametrize("password", ["password", "12345678", "Password1", "QWERTYUIOP "])
def test_common_password_is_refused_but_an_existing_one_works(password: str) -> None:
    with pytest.raises(Refused, match="too common") as refused:
        validate_new_password(password, "Ann")
    assert refused.value.reason == "common_password"
    assert verify_password(hash_password(password), password)


def test_valid_password_is_accepted() -> None:
    for password in ("correct horse", "73019462", "密码密码密码密马", "x" * 1023 + "y"):
        assert validate_new_password(password, "Ann") == password
