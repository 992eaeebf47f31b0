"""Decides whether an e-mail address gets a notice. Nothing here stops an answer.

Several conversations can have one address. The first that claims it e-mails the notice. A reply
claims it when it is stored, and a chat mail only when it is due, since a notice that is read in the
chat is not e-mailed, and its reader may have typed a stranger's address.
"""

import enum
import json
from collections.abc import Callable, Collection, Iterable, Iterator
from typing import Any

from zmqchat.protocol.customer_profile import clean_email, smtp_address
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import ConversationTable, MessageTable, SettingTable, fetch_rows
from zmqchat.store.models.notices import NoticeClaimTable, NoticeObstacleTable

type NameHash = Callable[[str], str]


class NoticeObstacle(enum.StrEnum):
    """Why an address gets no notices. Of several reasons, the first one is reported."""

    COMPLAINED = "complained"  # its holder has reported one of our e-mails as spam
    UNSUBSCRIBED = "unsubscribed"
    NO_SUCH_ADDRESS = "no_such_address"  # until a person writes from it


def identify(address: str) -> str:
    """Return the same text for all spellings of an address.

    >>> identify("Info@Straße.de")
    'info@xn--strae-oqa.de'
    """
    try:
        return smtp_address(clean_email(address)).lower()
    except ValueError:
        return address.lower()


def hash_address(name_hash: NameHash, address: str) -> str:
    return name_hash(f"notices to {identify(address)}")


def find_obstacles(
    database: Database, name_hash: NameHash, addresses: Iterable[str]
) -> dict[str, NoticeObstacle]:
    """Return the addresses that get no notices. Unsubscribing from chat mail stops them too."""
    wanted = set(filter(None, addresses))
    found = list_recorded(database, name_hash, wanted)
    keys = {one: customer_profile.list_address_keys(name_hash, one) for one in wanted}
    column = SettingTable.key
    stopped = {key for (key,) in _fetch(database, column, set[str]().union(*keys.values()))}
    for address in wanted:
        if not stopped.isdisjoint(keys[address]):
            found.setdefault(address, []).append(NoticeObstacle.UNSUBSCRIBED)
    return {one: min(reasons, key=list(NoticeObstacle).index) for one, reasons in found.items()}


def list_recorded(
    database: Database, name_hash: NameHash, addresses: Iterable[str]
) -> dict[str, list[NoticeObstacle]]:
    """Return all stored obstacles of these addresses."""
    table, reasons = NoticeObstacleTable, dict[str, list[str]]()
    hashes = {one: hash_address(name_hash, one) for one in addresses if one}
    for key, reason in _fetch(database, table.address_hash, set(hashes.values()), table.reason):
        reasons.setdefault(key, []).append(reason)
    return {
        address: [one for one in NoticeObstacle if one in reasons[key]]
        for address, key in hashes.items()
        if key in reasons
    }


def _fetch(database: Database, key: Any, values: Iterable[str], *others: Any) -> Iterator[Any]:
    for batch in batched(values):
        yield from fetch_rows(database, key.model.select(key, *others).where(key.in_(batch)))


def record(transactions: Transactions, address: str, reason: NoticeObstacle) -> None:
    with transactions.write():
        add(transactions, address, reason)


def unsubscribe(transactions: Transactions, address_hash: str) -> None:
    with transactions.write():
        add_hash(transactions.database, address_hash, NoticeObstacle.UNSUBSCRIBED)


def add(transactions: Transactions, address: str, reason: NoticeObstacle) -> None:
    """Store an obstacle in an open transaction."""
    address_hash = hash_address(transactions.erased_names.hash_name, address)
    add_hash(transactions.database, address_hash, reason)


def add_hash(database: Database, address_hash: str, reason: str) -> bool:
    """Return whether the obstacle is new."""
    query = NoticeObstacleTable.insert(address_hash=address_hash, reason=str(reason))
    return bool(query.on_conflict_ignore().as_rowcount().execute(database))


def is_bounce_of(name_hash: NameHash, address: str) -> Any:
    """Match the row which says that an address does not exist."""
    table = NoticeObstacleTable
    is_bounce = table.reason == str(NoticeObstacle.NO_SUCH_ADDRESS)
    return is_bounce & (table.address_hash == hash_address(name_hash, address))


def clear_bounce(transactions: Transactions, address: str) -> None:
    """Record in an open transaction that a person has written from an address."""
    where = is_bounce_of(transactions.erased_names.hash_name, address)
    NoticeObstacleTable.delete().where(where).execute(transactions.database)


def _hash_claim(name_hash: NameHash, author: str, client_id: str, address: str) -> str:
    return name_hash(json.dumps(["notice", author, client_id, identify(address)]))


def find_holders(
    database: Database, name_hash: NameHash, author: str, client_id: str, addresses: Iterable[str]
) -> dict[str, str]:
    """Return, by address, the conversation that has claimed it for a notice."""
    keys = {one: _hash_claim(name_hash, author, client_id, one) for one in addresses if one}
    table, holders = NoticeClaimTable, dict[str, str]()
    query = table.select(table.key_hash, ConversationTable.customer).join(ConversationTable)
    for batch in batched(set(keys.values())):
        holders.update(fetch_rows(database, query.where(table.key_hash.in_(batch))))
    return {address: holders[key] for address, key in keys.items() if key in holders}


def claim(
    database: Database,
    name_hash: NameHash,
    now_ms: int,
    author: str,
    client_id: str,
    address: str,
    conversation_id: int,
) -> bool:
    """Claim an address in an open transaction; return False if another conversation has it."""
    table, key = NoticeClaimTable, _hash_claim(name_hash, author, client_id, address)
    insert = table.insert(key_hash=key, conversation=conversation_id, at=now_ms)
    if insert.on_conflict_ignore().as_rowcount().execute(database):
        return True
    own = table.select().where(table.key_hash == key, table.conversation == conversation_id)
    return bool(own.exists(database))


def list_notices(database: Database, customer: str, seqs: Collection[int]) -> set[int]:
    """Return the seqs of those messages that are notices."""
    return {seq for seq, *_ in _read_notices(database, customer, seqs)}


def _read_notices(database: Database, customer: str, seqs: Collection[int]) -> list[Any]:
    message = MessageTable
    query = message.select(message.seq, message.author, message.client_id, message.conversation)
    query = query.join(ConversationTable).where(
        ConversationTable.customer == customer, message.seq.in_(list(seqs)), message.is_agent_notice
    )
    return fetch_rows(database, query.order_by(message.seq))


def admit_chat_mail(
    transactions: Transactions, customer: str, seqs: Collection[int], address: str
) -> set[int]:
    """Claim an address for a chat's notices; return the seqs of those that it may get."""
    database, name_hash = transactions.database, transactions.erased_names.hash_name
    with transactions.write() as now_ms:
        if find_obstacles(database, name_hash, [address]):
            return set()
        return {
            seq
            for seq, author, client_id, conversation in _read_notices(database, customer, seqs)
            if claim(database, name_hash, now_ms, author, client_id, address, conversation)
        }


def release(transactions: Transactions, customer: str, seqs: Collection[int], address: str) -> None:
    """Free an address for other conversations, because a chat's e-mail to it was not sent."""
    database, name_hash = transactions.database, transactions.erased_names.hash_name
    table = NoticeClaimTable
    with transactions.write():
        for _, author, client_id, conversation in _read_notices(database, customer, seqs):
            is_claim = table.key_hash == _hash_claim(name_hash, author, client_id, address)
            table.delete().where(is_claim, table.conversation == conversation).execute(database)
