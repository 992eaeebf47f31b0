"""Maps roles to the columns of the user table."""

from typing import Any

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Role
from zmqchat.store.db.records import AccountRecord
from zmqchat.store.models import AUDITOR_DISABLED_AT


def role_columns(account: AccountRecord, role: Role, *, auditor: bool = False) -> dict[str, Any]:
    """Return the column values that give an account a role.

    Raises `Refused` for an auditor whose role is not agent.
    """
    if auditor and role is not Role.AGENT:
        raise Refused(ErrorCode.BAD_ARGUMENT, f"auditors must have the agent role, got {role}")
    enabled = {} if account.disabled else enabled_columns(auditor=auditor)
    return {"role": role, "is_auditor": auditor, **enabled}


def enabled_columns(*, auditor: bool) -> dict[str, Any]:
    return {"disabled_at": AUDITOR_DISABLED_AT if auditor else None}


def role_name(role: Role, *, auditor: bool) -> str:
    return "auditor" if auditor else role.value
