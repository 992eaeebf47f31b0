"""Limits the e-mails to one address, against mail loops and floods that a visitor causes.

Replies to e-mails and the chat's mails are counted separately, so that junk chats cannot stop the
replies. A chat mail is counted under a keyed hash of its address, with no link to a conversation:
the count survives a change of address and an erasure, and is deleted after a day.
"""

from collections.abc import Callable
from typing import Any, NamedTuple

from zmqchat.store.db import key_values
from zmqchat.store.db.bulk import BATCH_ROWS, paced
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import SettingTable, fetch_rows

MAX_AUTOMATIC_PER_DAY = 10
MAX_PER_HOUR = 100
KEY_PREFIX = "chat_mail_"  # one key per e-mail; the value is the time of its last attempt
_HOUR_MS = 3_600_000


class RecipientLimit(NamedTuple):
    """An address gets at most ``mails`` e-mails after ``since_ms``."""

    mails: int
    since_ms: int


def get_limit(now_ms: int, *, is_automatic: bool) -> RecipientLimit:
    if is_automatic:
        return RecipientLimit(MAX_AUTOMATIC_PER_DAY, now_ms - 24 * _HOUR_MS)
    return RecipientLimit(MAX_PER_HOUR, now_ms - _HOUR_MS)


def admit_chat_mail(transactions: Transactions, to: str, mail_id: str) -> bool:
    """Count an automatic chat mail, or return False at the limit. A retry counts once."""
    database, hash_name = transactions.database, transactions.erased_names.hash_name
    prefix = _address_prefix(hash_name, to)
    key = prefix + hash_name(mail_id)[:16]
    with transactions.serialized() as now_ms:
        limit = get_limit(now_ms, is_automatic=True)
        others = fetch_rows(database, _select(prefix).where(SettingTable.key != key))
        if sum(int(at_ms) > limit.since_ms for _, at_ms in others) >= limit.mails:
            return False
        key_values.put(database, key, str(now_ms))
        return True


def delete_expired(transactions: Transactions) -> None:
    """Delete the chat mails that no longer count."""
    table, since_ms = SettingTable, get_limit(transactions.now_ms(), is_automatic=True).since_ms
    # Times have equally many digits, so they compare as text.
    is_expired = table.value <= str(since_ms)
    query = _select(KEY_PREFIX).where(is_expired).limit(BATCH_ROWS)
    while keys := [key for key, _ in fetch_rows(transactions.reader, query)]:
        with paced(), transactions.write():
            table.delete().where(table.key.in_(keys), is_expired).execute(transactions.database)


def _address_prefix(hash_name: Callable[[str], str], to: str) -> str:
    """Spellings that differ in case, quotes or a ``+tag`` reach one mailbox, and share a prefix."""
    local, _, domain = to.replace('"', "").lower().rpartition("@")
    untagged = local.partition("+")[0]
    return KEY_PREFIX + hash_name(f"chat mail to {untagged}@{domain}")[:32]


def _select(prefix: str) -> Any:
    """Select the keys that add hex digits to a prefix. Unlike LIKE, a range uses the index."""
    table = SettingTable
    return table.select(table.key, table.value).where(table.key.between(f"{prefix}0", f"{prefix}g"))
