"""Access-check queries, and sign-in revocation."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from zmqchat.errors import ErrorCode
from zmqchat.store.dialects.base import Database
from zmqchat.store.models import SignOutTable
from zmqchat.store.paging import batched
from zmqchat.store.records import Access, TokenStatus
from zmqchat.store.rows import ACCOUNT_ROW, account_from_row

SIGN_OUT_RETENTION_MS = 24 * 3600 * 1000  # longer than ordinary cookies and renewal tokens last


# Nearly every request runs one of these. They are plain SQL, because peewee takes longer to build a
# statement than SQLite takes to run it.
_COLUMNS = ", ".join(f"user.{field.column_name}" for field in ACCOUNT_ROW)
_TOKEN_STATUS_SQL = (
    f"SELECT {_COLUMNS},"  # nosec B608 # noqa: S608 - column names only
    " EXISTS (SELECT 1 FROM erasure WHERE name_hash = ?),"
    " EXISTS (SELECT 1 FROM sign_out WHERE sign_in = ?)"
    " FROM (SELECT 1 AS one) AS sent LEFT JOIN user ON user.name = ?"
)
_CUSTOMER_ACCESS_SQL = (
    "SELECT name, display_name, password_version, disabled_at IS NOT NULL"
    " FROM user WHERE name IN (?)"
    " UNION ALL SELECT name_hash, '', 0, 0 FROM erasure WHERE name_hash IN (?) AND erased_at > 0"
)


def read_token_status(database: Database, name: str, name_hash: str, sign_in: str) -> TokenStatus:
    """Read the data needed to check a token, given its account name and sign-in id."""
    sql = _TOKEN_STATUS_SQL.replace("?", database.param)
    row = database.execute_sql(sql, (name_hash, sign_in, name)).fetchone()
    *account, is_erased, is_signed_out = row
    record = None if account[0] is None else account_from_row(tuple(account))
    return TokenStatus(record, is_erased=bool(is_erased), is_signed_out=bool(is_signed_out))


def read_customer_access(database: Database, names: Mapping[str, str]) -> dict[str, Access]:
    """Return which customers may connect; ``names`` maps hashes to names."""
    access = dict.fromkeys(names.values(), Access())
    for hashes in batched(names):
        placeholders = ", ".join([database.param] * len(hashes))
        sql = _CUSTOMER_ACCESS_SQL.replace("?", placeholders)
        rows = database.execute_sql(sql, [*(names[key] for key in hashes), *hashes]).fetchall()
        for text, display_name, version, is_disabled in rows:
            if text in names:
                access[names[text]] = Access(refusal=ErrorCode.ERASED)
            else:
                refusal = ErrorCode.DISABLED if is_disabled else None
                access[text] = Access(display_name, version, refusal)
    return access


def revoke(database: Database, now_ms: int, sign_in: str, *, until_ms: int = 0) -> None:
    """Revoke a sign-in, inside a transaction.

    ``until_ms`` is the expiry of a long-lived cookie. The row is postdated to it, since nodes of
    the previous release also delete rows after `SIGN_OUT_RETENTION_MS`.
    """
    table = SignOutTable
    table.insert(sign_in=sign_in, at=now_ms).on_conflict_ignore().execute(database)
    table.update(at=until_ms).where(table.sign_in == sign_in, table.at < until_ms).execute(database)
    table.delete().where(table.at < now_ms - SIGN_OUT_RETENTION_MS).execute(database)


def signed_out_since(database: Database, since_ms: int) -> set[str]:
    """Return the sign-ins that were revoked at ``since_ms`` or later; see `LOOK_BACK_MS`."""
    rows: Any = (
        SignOutTable.select(SignOutTable.sign_in).where(SignOutTable.at >= since_ms).tuples()
    )
    return {sign_in for (sign_in,) in rows.bind(database)}
