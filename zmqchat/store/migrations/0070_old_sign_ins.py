"""Revokes the sign-ins that may have outlived a sign-out, or the disabling of their account."""

from typing import Any

from zmqchat.store.migrations import id_ranges, read_now_ms, run_sql

_DAY_MS = 24 * 3600 * 1000
_SHORT_TTL_MS = 12 * 3600 * 1000
_FAR_FUTURE_MS = 2**62
_LONG_LIVED = "SELECT sign_in, used_at, expires_at FROM device WHERE expires_at > used_at + ?"
_CHECKED_AT = "SELECT value FROM setting WHERE `key` = 'sign_outs_checked_at'"
_ALL_CHECKED = "REPLACE INTO setting (`key`, value) VALUES ('sign_outs_checked_at', ?)"
# Auditors have ``disabled_at`` 0. The token of a bot or a visitor is no sign-in, and an account
# that has never signed in must keep version 0.
_RAISE_VERSIONS = """
UPDATE user SET password_version = password_version + 1
WHERE id BETWEEN ? AND ? AND disabled_at > 0 AND NOT is_bot
AND CASE WHEN role = 'customer' THEN password_hash IS NOT NULL ELSE password_version > 0 END"""
_DISABLED_TOKENS = """
SELECT t.id FROM scoped_token t JOIN user u ON u.id = t.owner_id WHERE u.disabled_at > 0"""


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    _revoke_devices(db)
    # An account may have been disabled without this, and its row does not show that.
    for ids in id_ranges(db, "user"):
        run_sql(db, _RAISE_VERSIONS, *ids)
    for (token_id,) in run_sql(db, _DISABLED_TOKENS):
        run_sql(db, "DELETE FROM scoped_token WHERE id = ?", token_id)


def _revoke_devices(db: Any) -> None:
    """Old sign-outs were deleted after a day, although a device's cookie can last a month.

    A device may therefore have lost its sign-out, unless it was used or checked since that day.
    The last check is then dated in the future, so that no node signs devices out for its age.
    """
    now_ms = read_now_ms(db)
    devices = [row for row in run_sql(db, _LONG_LIVED, _SHORT_TTL_MS) if row[2] > now_ms]
    checked_ms = max((int(value) for (value,) in run_sql(db, _CHECKED_AT)), default=0)
    ((latest_ms,),) = run_sql(db, "SELECT MAX(at) FROM sign_out WHERE at <= ?", now_ms)
    complete_since_ms = (latest_ms or 0) - _DAY_MS
    for sign_in, used_ms, expires_ms in devices:
        if max(used_ms, checked_ms) < complete_since_ms:
            run_sql(db, "REPLACE INTO sign_out (sign_in, at) VALUES (?, ?)", sign_in, expires_ms)
    # This comes last, since it can change the latest sign-out. Each one must outlive its cookie.
    for sign_in, _, expires_ms in devices:
        extend = "UPDATE sign_out SET at = ? WHERE sign_in = ? AND at < ?"
        run_sql(db, extend, expires_ms, sign_in, expires_ms)
    if checked_ms != _FAR_FUTURE_MS:
        run_sql(db, _ALL_CHECKED, str(_FAR_FUTURE_MS))
