"""The *trail*: random marks of the last backups that a database has begun.

All machines of a cluster extend the same trail. A clone extends its own copy, so its backups have
other marks under the same numbers. A new epoch begins a new trail, since a restore or a failover
may take the database back.
"""

import re
import secrets
from typing import NamedTuple

from zmqchat.store.db import key_values, nodes
from zmqchat.store.db.transactions import Transactions

MAX_MARKS = 24  # the text must fit into a value of 255 characters
_MARK_BYTES = 3
_KEY = "backup_trail"
_TEXT = re.compile(r"(?P<epoch>[^:]*):(?P<number>\d{1,18}):(?P<marks>[\w.]+)", re.ASCII)


class BackupTrail(NamedTuple):
    """Its text is stored in the database, and as a tag of each snapshot."""

    epoch: str
    number: int = 0  # of the newest mark
    marks: tuple[str, ...] = ()  # newest first

    @classmethod
    def parse(cls, text: str) -> BackupTrail | None:
        if not (match := _TEXT.fullmatch(text)):
            return None
        return cls(match["epoch"], int(match["number"]), tuple(match["marks"].split(".")))

    def __str__(self) -> str:
        return f"{self.epoch}:{self.number}:{'.'.join(self.marks)}"

    def with_mark(self, mark: str) -> BackupTrail:
        return self._replace(number=self.number + 1, marks=(mark, *self.marks)[:MAX_MARKS])

    def contradicts(self, earlier: BackupTrail) -> bool:
        """Return whether one database cannot have had both trails, which are of one epoch."""
        lead = self.number - earlier.number
        if lead >= len(self.marks):
            return False  # too long ago to tell
        if lead >= 0:
            return self.marks[lead] != earlier.marks[0]
        # A slow machine may store its backup after a few that began later, and that know of it.
        return self.marks[0] not in earlier.marks


def extend(transactions: Transactions) -> BackupTrail:
    """Add the mark of a backup that is about to begin."""
    database = transactions.database
    epoch = nodes.database_epoch(transactions)
    with transactions.serialized():
        trail = BackupTrail.parse(key_values.get(database, _KEY) or "")
        if trail is None or trail.epoch != epoch:
            trail = BackupTrail(epoch)
        trail = trail.with_mark(secrets.token_hex(_MARK_BYTES))
        key_values.put(database, _KEY, str(trail))
    return trail
