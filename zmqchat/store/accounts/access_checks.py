"""Checks whether a user still has access, and revokes sign-ins.

The ``sign_in`` parameter is the id of a login session, as found in its cookies and tokens.
"""

from collections.abc import Mapping, Sequence
from typing import Any

from zmqchat.errors import ErrorCode
from zmqchat.store.db import believed_date
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.erased_names import to_returned
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.records import Access, AccountRecord, TokenStatus
from zmqchat.store.db.rows import ACCOUNT_ROW, account_from_row
from zmqchat.store.models import SignOutTable

SIGN_OUT_RETENTION_MS = 24 * 3600 * 1000  # exceeds the lifetime of ordinary cookies and tokens

# Nearly every request and connection runs this statement. It is plain SQL, because peewee takes
# longer to build a statement than SQLite takes to run it. The first column tags each row's source.
_COLUMNS = ", ".join(field.column_name for field in ACCOUNT_ROW)
_PADDING = ", NULL" * (len(ACCOUNT_ROW) - 2)
_ACCOUNT, _ERASURE, _SIGN_OUT = range(3)
_STATUS_SQL = (
    f"SELECT {_ACCOUNT}, {_COLUMNS} FROM user WHERE name IN ({{params}})"  # noqa: S608
    # The second condition keeps MariaDB from scanning a covering index.
    f" UNION ALL SELECT {_ERASURE}, name_hash, erased_at{_PADDING} FROM erasure"
    " WHERE name_hash IN ({hash_params}) AND erased_at > 0"
    f" UNION ALL SELECT {_SIGN_OUT}, sign_in, NULL{_PADDING} FROM sign_out"
    " WHERE sign_in = {param}"
)


def read_token_status(database: Database, name: str, name_hash: str, sign_in: str) -> TokenStatus:
    """Read the data needed to check a token, given its account name and sign-in id."""
    return _read_statuses(database, [name], [name_hash], sign_in)[name]


def read_user_access(database: Database, names: Mapping[str, str]) -> dict[str, Access]:
    """Return each user's `Access`, by name; ``names`` maps hashes to names."""
    statuses: dict[str, TokenStatus] = {}
    for hashes in batched(names):
        statuses |= _read_statuses(database, [names[key] for key in hashes], hashes)
    return {
        name: _to_access(status)._replace(erased_at_ms=status.erased_at_ms)
        for name, status in statuses.items()
    }


def _read_statuses(
    database: Database, names: Sequence[str], hashes: Sequence[str], sign_in: str = ""
) -> dict[str, TokenStatus]:
    pairs = list(zip(names, hashes, strict=True))
    all_hashes = [*hashes, *(to_returned(one) for name, one in pairs if ":" in name)]
    params, hash_params = (", ".join([database.param] * len(one)) for one in (names, all_hashes))
    sql = _STATUS_SQL.format(params=params, hash_params=hash_params, param=database.param)
    accounts: dict[str, AccountRecord] = {}
    erased_at: dict[str, int] = {}
    is_signed_out = False
    for row in database.execute_sql(sql, [*names, *all_hashes, sign_in]).fetchall():
        if row[0] == _ACCOUNT:
            accounts[row[1]] = account_from_row(row[1:])
        elif row[0] == _ERASURE:
            erased_at[row[1]] = int(row[2])  # a server converts it to the column's type
        else:
            is_signed_out = True
    return {
        name: TokenStatus(
            accounts.get(name),
            name_hash in erased_at,
            is_signed_out,
            erased_at_ms=max(erased_at.get(name_hash, 0), erased_at.get(to_returned(name_hash), 0)),
        )
        for name, name_hash in pairs
    }


def _to_access(status: TokenStatus) -> Access:
    if status.is_erased:
        return Access(error_code=ErrorCode.ERASED)
    if (account := status.account) is None:
        return Access()
    error_code = ErrorCode.DISABLED if account.disabled else None
    return Access(account.display_name, account.password_version, error_code, account.ended_access)


def revoke(database: Database, now_ms: int, sign_in: str, *, until_ms: int = 0) -> None:
    """Revoke a sign-in, inside a transaction.

    ``until_ms`` is the expiry of a long-lived cookie. Nodes of all releases delete revocations
    after `SIGN_OUT_RETENTION_MS`, so the row is dated ``until_ms`` to make it outlive the cookie.
    """
    table = SignOutTable
    table.insert(sign_in=sign_in, at=now_ms).on_conflict_ignore().execute(database)
    table.update(at=until_ms).where(table.sign_in == sign_in, table.at < until_ms).execute(database)
    cutoff_ms = believed_date.expiry_time_ms(database, now_ms) - SIGN_OUT_RETENTION_MS
    table.delete().where(table.at < cutoff_ms).execute(database)


def signed_out_since(database: Database, since_ms: int) -> set[str]:
    """Return the sign-ins that were revoked at ``since_ms`` or later; see `LOOK_BACK_MS`."""
    return {sign_in for (sign_in,) in _select_signed_out_since(database, since_ms)}


@PreparedQuery
def _select_signed_out_since(since_ms: int) -> Any:
    return SignOutTable.select(SignOutTable.sign_in).where(SignOutTable.at >= since_ms)
