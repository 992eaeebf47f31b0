"""Password rules, hashing and verification.

By design, an argon2id hash takes 19 MiB and tens of milliseconds, so don't compute one in the event
loop.
"""

import functools
import unicodedata

from argon2 import PasswordHasher
from argon2.exceptions import InvalidHashError, VerificationError

from zmqchat.errors import ErrorCode, Refused

MIN_PASSWORD_CHARS = 8
MAX_PASSWORD_CHARS = 1024  # limits the cost of hashing

# The minimum for argon2id in OWASP's Password Storage Cheat Sheet (2023).
_hasher = PasswordHasher(time_cost=2, memory_cost=19_456, parallelism=1)


def validate_new_password(password: str, name: str) -> str:
    """Raise `Refused` if a new password breaks a rule; otherwise return it."""
    if (problem := _find_problem(password, name)) is not None:
        raise Refused(ErrorCode.BAD_ARGUMENT, problem, reason="weak_password")
    if _is_common(password):
        text = "the password is too common, and among the first that attackers try"
        raise Refused(ErrorCode.BAD_ARGUMENT, text, reason="common_password")
    return password


def _is_common(password: str) -> bool:
    from zxcvbn.frequency_lists import FREQUENCY_LISTS  # noqa: PLC0415 - large, and rarely needed

    return password.strip().casefold() in FREQUENCY_LISTS["passwords"]


def _find_problem(password: str, name: str) -> str | None:
    if not MIN_PASSWORD_CHARS <= len(password) <= MAX_PASSWORD_CHARS:
        return (
            f"the password has {len(password)} characters; expected {MIN_PASSWORD_CHARS} to"
            f" {MAX_PASSWORD_CHARS}"
        )
    if any(unicodedata.category(character) in {"Cc", "Cs"} for character in password):
        return "the password contains a control character, which a sign-in form cannot send"
    if len(set(password)) == 1:
        return "the password repeats a single character"
    if password.casefold() == name.casefold():
        return "the password is the same as the account name"
    return None


def hash_password(password: str) -> str:
    """Hash a password for storage. Blocking."""
    return _hasher.hash(_as_bytes(password))


def verify_password(password_hash: str | None, password: str) -> bool:
    """Verify a password against its hash. Blocking.

    Pass None if there is no account or no password. The check then fails but takes just as long, so
    the response time does not reveal which names exist.
    """
    if len(password) > MAX_PASSWORD_CHARS:
        return False
    try:
        matches = _hasher.verify(password_hash or _dummy_hash(), _as_bytes(password))
    except VerificationError, InvalidHashError:
        return False
    return matches and password_hash is not None


@functools.cache
def _dummy_hash() -> str:
    return hash_password("dummy password for timing")


def _as_bytes(password: str) -> bytes:
    # Keyboards differ in whether they send an accented letter as one character or two.
    return unicodedata.normalize("NFC", password).encode(errors="surrogatepass")
