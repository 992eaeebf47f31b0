"""The list of the changes that a restore has repeated in its working copy."""

import dataclasses

from zmqchat.store.db import audit_log
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import OPERATOR, Transactions

AUDIT_DETAIL = "repeated by a restore"


@dataclasses.dataclass
class RepeatedChanges:
    """The report for the operator."""

    doubt: str | None = None  # why changes may be missing
    kept: list[str] = dataclasses.field(default_factory=list)  # such as "disabled: 'ann'"
    # The last admin, by the change that was left out.
    not_disabled: list[str] = dataclasses.field(default_factory=list)
    not_demoted: list[str] = dataclasses.field(default_factory=list)


def audit(
    transactions: Transactions,
    now_ms: int,
    action: str,
    name: str | None,
    detail: str = AUDIT_DETAIL,
) -> None:
    audit_log.add(transactions, now_ms, AuditEntry(action, OPERATOR, subject=name, detail=detail))
