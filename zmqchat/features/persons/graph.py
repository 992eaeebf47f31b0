"""The stored pairs of conversations. A person is all conversations that links connect.

Storing each link, instead of a list of members, lets an agent undo it exactly.

An address with threads is one *member*, named after its oldest conversation. Retention keeps that
name while it has links. The functions here accept any conversation, and return members.
"""

import enum
from collections.abc import Collection
from typing import Any

from zmqchat.protocol.names import is_site_user
from zmqchat.store.channels import contacts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.models.persons import PersonLinkTable

MAX_CONVERSATIONS = 20  # of one person


class PairState(enum.StrEnum):
    """What is known about a pair of conversations."""

    LINKED = "linked"
    PROVEN = "proven"  # a link between a site user and her imported history
    OFFERED = "offered"
    SEPARATE = "separate"  # an agent has unlinked them, or declined the offer


@PreparedQuery
def _select_neighbours(names: list[str], state: str, or_state: str) -> Any:
    table = PersonLinkTable
    has_state = (table.state == state) | (table.state == or_state)
    later = table.select(table.other).where(table.customer.in_(names), has_state)
    earlier = table.select(table.customer).where(table.other.in_(names), has_state)
    return later + earlier


def _list_stored_names(database: Database, name: str) -> list[str]:
    """List the member's name, and those under which it was linked before it had threads."""
    address = contacts.find_address(database, name)
    return (contacts.list_anchors(database, address) if address else []) or [name]


def to_member(database: Database, name: str) -> str:
    return _list_stored_names(database, name)[0]


def is_same_person(database: Database, a: str, b: str) -> bool:
    return to_member(database, b) in find_members(database, a)


def find_neighbours(database: Database, names: Collection[str], state: PairState) -> set[str]:
    """Return the members that form a pair in this state with any of ``names``.

    A proven pair is also a linked one.
    """
    or_state = PairState.PROVEN if state is PairState.LINKED else state
    stored = [one for name in names for one in _list_stored_names(database, name)]
    return {
        to_member(database, name)
        for batch in batched(stored)
        for (name,) in _select_neighbours(database, list(batch), state.value, or_state.value)
    }


def find_members(database: Database, *names: str, without: str = "") -> set[str]:
    """Return these members and all linked ones, ignoring the links of the member ``without``."""
    members = {to_member(database, name) for name in names}
    added = set(members)
    while added := find_neighbours(database, added, PairState.LINKED) - members - {without}:
        members |= added
    return members


def find_proven(database: Database, name: str) -> set[str]:
    """Return a site user's imported histories, or the user of such a history."""
    state = PairState.PROVEN.value
    return {other for (other,) in _select_neighbours(database, [name], state, state)}


def find_same_user(database: Database, name: str) -> list[str]:
    """List the other conversations of a site user or of her history, the user's own first."""
    near = find_proven(database, name)
    far = {one for user in filter(is_site_user, near) for one in find_proven(database, user)}
    return [*sorted(near), *sorted(far - near - {name})]


def find_separate(database: Database, members: Collection[str]) -> set[str]:
    """Return all conversations of the persons whom an agent has separated from this one."""
    return find_members(database, *find_neighbours(database, members, PairState.SEPARATE))


def sort_outwards(database: Database, start: str, others: Collection[str]) -> list[str]:
    """Sort each conversation before those that are linked to ``start`` only through it."""
    members = [to_member(database, name) for name in others]
    return sorted(members, key=lambda name: len(find_members(database, start, without=name)))


def put(
    database: Database, now_ms: int, pair: tuple[str, str], state: PairState, *, by_agent: bool
) -> None:
    """Store the state of a pair. Without an agent, it replaces only an offer, or proves a link."""
    first, second = sorted(_list_stored_names(database, name) for name in pair)
    table, customer, other = PersonLinkTable, first[0], second[0]
    if customer == other:
        return
    values = {"state": state.value, "at": now_ms}
    table.insert(customer=customer, other=other, **values).on_conflict_ignore().execute(database)
    update = table.update(values).where(
        (table.customer.in_(first) & table.other.in_(second))
        | (table.customer.in_(second) & table.other.in_(first))
    )
    if not by_agent:
        weaker = [PairState.OFFERED, *([PairState.LINKED] if state is PairState.PROVEN else [])]
        update = update.where(table.state.in_([one.value for one in weaker]))
    update.execute(database)
