"""Gives each REST request its place in the order of reads (`store.db.read_order`)."""

from zmqchat.chat.sessions.permissions import Identity
from zmqchat.store.db.read_order import Urgency
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.operations import Operation

_STAFF_RIGHTS = (Right.AGENT, Right.LEAD, Right.AUDITOR, Right.ADMIN)


def find_urgency(operation: Operation, caller: Identity | None) -> Urgency:
    """``caller`` is None until the request is authenticated, which takes a read itself."""
    if operation.urgency is Urgency.CHAT:
        return Urgency.CHAT
    if not operation.read_only:
        return operation.urgency or Urgency.ACTION
    if caller is not None and caller.scopes is not None:  # a program's token
        return Urgency.LIST
    if operation.urgency is not None:
        return operation.urgency
    is_staff = operation.right in _STAFF_RIGHTS if caller is None else caller.is_agent
    return Urgency.LIST if is_staff else Urgency.ACTION
