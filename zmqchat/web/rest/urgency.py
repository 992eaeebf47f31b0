"""Gives each REST request its place in the order of reads (`store.db.read_order`)."""

from __future__ import annotations

from zmqchat.chat.sessions.permissions import Identity
from zmqchat.store.db.read_order import Urgency
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.operations import Operation

CHAT_PATHS = {
    "/api/conversations/{user}/poll",
    "/api/messages",
    "/api/socket-check",
    "/chatMsg/getWebSocketAddress/{user}",
}
# A desk needs these to start, to show a conversation, and to answer it.
OPENING_PATHS = {
    "/api/conversations/{user}",
    "/api/conversations/{user}/entries",
    "/api/conversations/{user}/mails",
    "/api/conversations/{user}/mails/{mail}",
    "/api/conversations/{user}/mails/{mail}/html",
    "/api/drafts/{id}",
    "/api/files/{user}/{id}",
    "/api/letter-defaults",
    "/api/me",
    "/chatMsg/getHistoryChat/{user}",
}
# These accept a POST, to keep a customer's words out of URLs, but change nothing.
SEARCH_PATHS = {
    "/api/conversation-search",
    "/api/conversations/{user}/person/candidates",
    "/api/search",
}
_STAFF_RIGHTS = (Right.AGENT, Right.LEAD, Right.AUDITOR, Right.ADMIN)


def is_read_only(operation: Operation) -> bool:
    return operation.method == "GET" or operation.path in SEARCH_PATHS


def find_urgency(operation: Operation, caller: Identity | None) -> Urgency:
    """``caller`` is None until the request is authenticated, which takes a read itself."""
    if operation.path in CHAT_PATHS:
        return Urgency.CHAT
    if not is_read_only(operation):
        return Urgency.ACTION
    if caller is not None and caller.scopes is not None:  # a program's token
        return Urgency.LIST
    if operation.path in OPENING_PATHS:
        return Urgency.ACTION
    is_staff = operation.right in _STAFF_RIGHTS if caller is None else caller.is_agent
    return Urgency.LIST if is_staff else Urgency.ACTION
