"""Second factors: passkeys, authenticator apps and recovery codes.

Challenges, counters and recovery codes are consumed in serialized transactions, so each is
accepted only once across the cluster. Used challenges are recorded in the table of revoked
sign-ins.
"""

import enum
import hashlib
import secrets
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from zmqchat.errors import ErrorCode, Limited, Refused
from zmqchat.protocol.client_events import Role, iso_time
from zmqchat.store.accounts import access_checks, accounts, devices
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import FactorTable, SignOutTable, UserTable

MAX_FACTORS = 20
RECOVERY_CODE_COUNT = 10
MAX_ATTEMPTS = 5  # this many wrong codes cause a delay; each further wrong code doubles the delay
INITIAL_DELAY_MS = 30_000
MAX_DOUBLINGS = 7  # limits the delay to about an hour
_ALPHABET = "abcdefghjkmnpqrstuvwxyz23456789"  # without characters that look alike


class FactorKind(enum.StrEnum):
    """The type of a second factor."""

    PASSKEY = "passkey"
    TOTP = "totp"
    RECOVERY_CODE = "recovery_code"


class Factor(NamedTuple):
    """A credential of a team member."""

    user: str
    kind: FactorKind
    key: str  # the public id
    verifier: str = ""  # a passkey's public data, or the encrypted TOTP secret
    counter: int = 0  # the last signature count or time step
    label: str = ""
    created_at: int = 0
    used_at: int | None = None


_IS_RECOVERY_CODE = FactorTable.kind == FactorKind.RECOVERY_CODE


def hash_credential(credential: str) -> str:
    return hashlib.sha256(credential.encode()).hexdigest()[:32]


def recovery_key(user: str, code: str) -> str:
    """Normalize and hash a recovery code. It has 79 random bits, so a fast hash is sufficient."""
    return hash_credential(f"{user}\0{''.join(filter(str.isalnum, code.lower()))}")


def find(database: Database, kind: FactorKind, key: str) -> Factor | None:
    return next(iter(_read(database, FactorTable.kind == kind, FactorTable.key == key)), None)


def list_for_user(database: Database, user: str) -> list[Factor]:
    """List the passkeys and the authenticator app, oldest first."""
    return _read(database, UserTable.name == user, ~_IS_RECOVERY_CODE)


def count_recovery_codes(database: Database, user: str) -> int:
    return len(_read(database, UserTable.name == user, _IS_RECOVERY_CODE))


def enrolled_users(database: Database) -> set[str]:
    return set(kinds_by_user(database))


def kinds_by_user(database: Database) -> dict[str, list[FactorKind]]:
    """Return the kinds of each user's factors, without recovery codes."""
    kinds: dict[str, set[FactorKind]] = {}
    for factor in _read(database, ~_IS_RECOVERY_CODE):
        kinds.setdefault(factor.user, set()).add(factor.kind)
    return {user: sorted(found) for user, found in kinds.items()}


def add(
    transactions: Transactions,
    factor: Factor,
    challenge: str,
    sign_in: str,
    password_version: int | None = None,
) -> list[str]:
    """Store a factor; a new authenticator app replaces the previous app.

    ``sign_in`` is the id of the user's login session; it is empty if the user is enrolling while
    signing in. Adding the first factor signs out all other devices, and returns new recovery codes.
    """
    database, user = transactions.database, factor.user
    with accounts.audited(transactions, "factor_added", user, factor.kind, by=user) as now_ms:
        accounts.check_not_revoked(database, user, password_version)
        _consume_challenge(database, now_ms, challenge)
        existing = list_for_user(database, user)
        if existing and not sign_in:
            raise Refused(ErrorCode.UNAUTHENTICATED, "the account already has a second factor")
        if factor.kind is FactorKind.TOTP:
            _delete(database, user, FactorTable.kind == factor.kind)
        elif len(existing) >= MAX_FACTORS:
            raise Refused(
                ErrorCode.BAD_ARGUMENT,
                f"at most {MAX_FACTORS} factors are allowed",
                reason="too_many",
            )
        if _read(database, FactorTable.key == factor.key):
            raise Refused(
                ErrorCode.BAD_ARGUMENT, "this passkey is already registered", reason="duplicate"
            )
        _insert(database, now_ms, factor)
        if existing:
            return []
        for device in devices.list_for_user(database, user, now_ms):
            if device.sign_in != sign_in:
                devices.revoke(database, now_ms, device.sign_in)
        return _replace_recovery_codes(database, now_ms, user)


def remove(transactions: Transactions, user: str, key: str, *, keep_last: bool) -> None:
    """Remove a factor. Removing the last one also deletes the recovery codes."""
    database = transactions.database
    with accounts.audited(transactions, "factor_removed", user, by=user):
        enrolled = list_for_user(database, user)
        keys = [factor.key for factor in enrolled]
        passkeys = [factor.key for factor in enrolled if factor.kind is FactorKind.PASSKEY]
        if key not in keys:
            raise Refused(ErrorCode.NOT_FOUND, "unknown second factor")
        if [key] in (keys, passkeys) and accounts.get(database, user).password_hash is None:
            raise Refused(ErrorCode.LAST_FACTOR)  # the other factors cannot sign in alone
        if keys == [key]:
            if keep_last:
                raise Refused(ErrorCode.LAST_FACTOR)
            _delete(database, user, _IS_RECOVERY_CODE)
        _delete(database, user, FactorTable.key == key)


def reset(transactions: Transactions, user: str, *, by: str | None = None) -> None:
    """Remove all factors, and revoke all sign-ins, since a lost device may be signed in."""
    database = transactions.database
    with accounts.audited(transactions, "factors_reset", user, by=by) as now_ms:
        account = accounts.get(database, user)
        if account.role not in (Role.AGENT, Role.ADMIN):
            raise Refused(ErrorCode.BAD_ARGUMENT, f"a {account.role} has no second factor")
        if user == by:
            raise Refused(ErrorCode.FORBIDDEN, "only another admin can do this")
        _delete(database, user)
        accounts.change(database, now_ms, user, password_version=account.password_version + 1)


def renew_recovery_codes(transactions: Transactions, user: str) -> list[str]:
    action = "recovery_codes_renewed"
    with accounts.audited(transactions, action, user, by=user) as now_ms:
        if not list_for_user(transactions.database, user):
            raise Refused(ErrorCode.BAD_ARGUMENT, "add a passkey or an authenticator app first")
        return _replace_recovery_codes(transactions.database, now_ms, user)


def _replace_recovery_codes(database: Database, now_ms: int, user: str) -> list[str]:
    codes = [
        "-".join("".join(secrets.choice(_ALPHABET) for _ in range(4)) for _ in range(4))
        for _ in range(RECOVERY_CODE_COUNT)
    ]
    _delete(database, user, _IS_RECOVERY_CODE)
    for code in codes:
        _insert(database, now_ms, Factor(user, FactorKind.RECOVERY_CODE, recovery_key(user, code)))
    return codes


def count_attempt(transactions: Transactions, key: str, now_ms: int) -> None:
    """Count an attempt before verifying its code, to limit parallel guesses. Raises `Limited`."""
    database, matches_key = transactions.database, FactorTable.key == key
    with transactions.serialized():
        row = FactorTable.select().where(matches_key).first(database)
        if row is None:
            return
        # The stored end is too late if the clock was set back.
        until_ms = min(row.locked_until, _find_lock_end(row.attempts, now_ms))
        wait_s = (until_ms - now_ms) / 1000
        attempts = row.attempts
        if wait_s <= 0:
            attempts += 1
            until_ms = _find_lock_end(attempts, now_ms)
        update = FactorTable.update(attempts=attempts, locked_until=until_ms)
        update.where(matches_key).execute(database)
    if wait_s > 0:
        text = f"too many wrong codes; try again in {wait_s:.0f} s"
        raise Limited(ErrorCode.RATE_LIMITED, text, wait_s)


def _find_lock_end(attempts: int, now_ms: int) -> int:
    """Return the end of a lock that begins now, or 0 if so few attempts cause none."""
    doublings = min(attempts - MAX_ATTEMPTS, MAX_DOUBLINGS)
    return 0 if doublings < 0 else now_ms + (INITIAL_DELAY_MS << doublings)


def record_use(transactions: Transactions, factor: Factor, challenge: str) -> None:
    """Mark a challenge as used, and store the factor's new counter. Raises `Refused` on replay."""
    database, matches_key = transactions.database, FactorTable.key == factor.key
    with transactions.serialized() as now_ms:
        _consume_challenge(database, now_ms, challenge)
        stored = find(database, factor.kind, factor.key)
        # The counter of a synchronised passkey is always 0.
        if stored is None or (stored.counter and factor.counter <= stored.counter):
            raise Refused(ErrorCode.SIGN_IN_FAILED, "the code or signature was already used")
        if factor.kind is FactorKind.RECOVERY_CODE:
            _delete(database, factor.user, matches_key)
        else:
            values = {"counter": factor.counter, "used_at": now_ms}
            update = FactorTable.update(attempts=0, locked_until=0, **values)
            update.where(matches_key).execute(database)


def _consume_challenge(database: Database, now_ms: int, challenge: str) -> None:
    if SignOutTable.select().where(SignOutTable.sign_in == challenge).exists(database):
        raise Refused(ErrorCode.UNAUTHENTICATED, "the challenge was already used")
    access_checks.revoke(database, now_ms, challenge)


def secret_purpose(user: str) -> str:
    """Return the encryption purpose, which ties a TOTP secret to its account."""
    return f"totp {user}"


def reencrypt(transactions: Transactions, convert: Callable[[str, str], str | None]) -> None:
    """Replace each TOTP secret for which ``convert(encrypted, purpose)`` returns a new value."""
    for factor in _read(transactions.reader, FactorTable.kind == FactorKind.TOTP):
        if verifier := convert(factor.verifier, secret_purpose(factor.user)):
            with transactions.write():
                update = FactorTable.update(verifier=verifier)
                update.where(FactorTable.key == factor.key).execute(transactions.database)


def export_for_person(database: Database, name: str) -> Iterator[dict[str, Any]]:
    """Yield the person's factors, without secrets, keys or hashes."""
    for factor in _read(database, UserTable.name == name):
        yield {
            "type": factor.kind,
            "label": factor.label,
            "createdAt": iso_time(factor.created_at),
            "usedAt": None if factor.used_at is None else iso_time(factor.used_at),
        }


def _owner_id_query(user: str) -> Any:
    return UserTable.select(UserTable.id).where(UserTable.name == user)


def _insert(database: Database, now_ms: int, factor: Factor) -> None:
    values = factor._replace(created_at=now_ms)._asdict()
    owner = _owner_id_query(values.pop("user"))
    FactorTable.insert(owner=owner, **values).execute(database)


def _delete(database: Database, user: str, *conditions: Any) -> None:
    FactorTable.delete().where(FactorTable.owner == _owner_id_query(user), *conditions).execute(
        database
    )


def _read(database: Database, *conditions: Any) -> list[Factor]:
    columns = (getattr(FactorTable, name) for name in Factor._fields[1:])
    query = FactorTable.select(UserTable.name, *columns).join(UserTable).where(*conditions)
    rows: Any = query.order_by(FactorTable.id).tuples().bind(database)
    return [Factor(user, FactorKind(kind), *rest) for user, kind, *rest in rows]
