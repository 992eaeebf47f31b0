"""An agent's decisions: linking, unlinking, and declining an offer."""

from typing import Literal

import msgspec

from zmqchat.errors import ErrorCode, InvalidField, Refused
from zmqchat.features.persons import graph, profiles
from zmqchat.features.persons.graph import PairState
from zmqchat.store.cases.case_entries import check_access
from zmqchat.store.db import audit_log
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import Viewer


class LinkDecision(msgspec.Struct):
    """What to do with another conversation."""

    act: Literal["link", "unlink", "decline"]
    conversation: str


def apply(
    transactions: Transactions, customer: str, decision: LinkDecision, agent: str, viewer: Viewer
) -> set[str]:
    """Store and record a decision. Return the affected conversations; none for a repeated one."""
    database, other = transactions.database, decision.conversation
    if other == customer:
        raise InvalidField("conversation", "expected another conversation")
    change, audit_action = _ACTS[decision.act]
    with transactions.serialized() as now_ms:
        for name in sorted((customer, other)):
            check_access(database, viewer, name)
            if not profiles.read(database, [name]):
                raise Refused(ErrorCode.NOT_FOUND, f"there is no conversation with {name!r}")
        first, second = (graph.to_member(database, name) for name in (customer, other))
        if first == second or not change(database, now_ms, first, second):
            return set()
        # One entry each: a customer's export includes their entries, and must not name the other.
        for name in (customer, other):
            audit_log.add(transactions, now_ms, AuditEntry(audit_action, agent, name))
        return graph.find_members(database, customer, other) | {customer, other}


def _link(database: Database, now_ms: int, customer: str, other: str) -> bool:
    if other in graph.find_members(database, customer):
        return False
    if len(graph.find_members(database, customer, other)) > graph.MAX_CONVERSATIONS:
        text = f"a person can have at most {graph.MAX_CONVERSATIONS} conversations"
        raise Refused(ErrorCode.BAD_ARGUMENT, text)
    graph.put(database, now_ms, (customer, other), PairState.LINKED, by_agent=True)
    return True


def _unlink(database: Database, now_ms: int, customer: str, other: str) -> bool:
    """Remove ``other``, together with the conversations that are linked only through it."""
    remaining = graph.find_members(database, customer, without=other)
    neighbours = graph.find_neighbours(database, [other], PairState.LINKED) & remaining
    for name in sorted(neighbours):
        graph.put(database, now_ms, (name, other), PairState.SEPARATE, by_agent=True)
    return bool(neighbours)


def _decline(database: Database, now_ms: int, customer: str, other: str) -> bool:
    members = graph.find_members(database, customer)
    if other in members or other in graph.find_separate(database, members):
        return False
    graph.put(database, now_ms, (customer, other), PairState.SEPARATE, by_agent=True)
    return True


_ACTS = {
    "link": (_link, "customer_linked"),
    "unlink": (_unlink, "customer_unlinked"),
    "decline": (_decline, "customer_link_declined"),
}
