"""Lets an erased site user chat again, with an empty conversation.

A site token that is newer than the erasure gives her a *returning* identity. It reads an empty
conversation, and nothing is stored until she writes with it. Earlier identities stay refused.
"""

from zmqchat.protocol.client_events import Role
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.erased_names import find_erasure_time, to_returned
from zmqchat.store.db.records import Returning
from zmqchat.store.models import ErasureTable, UserTable


def is_ended(name: str, issued_at_ms: int, erased_at_ms: int) -> bool:
    """Whether an erasure has ended an identity. ``erased_at_ms`` is 0 if there was none.

    >>> is_ended("shop:42", 4, 5), is_ended("shop:42", 6, 5), is_ended("anna", 6, 5)
    (True, False, True)
    """
    return erased_at_ms > 0 and (":" not in name or issued_at_ms <= erased_at_ms)


def readmit(
    database: Database, now_ms: int, name: str, name_hash: str, returning: Returning
) -> bool:
    """Create the account again, in the transaction that stores her message.

    Return False if she was erased after the identity was issued. Two nodes may run this at once.
    """
    erased_at_ms = find_erasure_time(database, name_hash)
    if not erased_at_ms or is_ended(name, returning.issued_at_ms, erased_at_ms):
        return False
    table, returned = ErasureTable, to_returned(name_hash)
    if table.delete().where(table.name_hash == name_hash).execute(database):
        erasure = table.insert(name_hash=returned, erased_at=erased_at_ms)
        erasure.on_conflict_replace().execute(database)
        account = {"name": name, "role": Role.CUSTOMER, "display_name": returning.display_name}
        row = UserTable.insert(**account, changed_at=now_ms, created_at=now_ms)
        row.on_conflict_ignore().execute(database)
    return True
