"""Collects the messages to compare, and finds the customers who may be one person."""

import re
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator
from typing import NamedTuple

from zmqchat.features.persons.graph import PairState
from zmqchat.features.proposals import messages
from zmqchat.features.proposals.messages import Kind, RecentMessage
from zmqchat.features.proposals.personal_text import find_identifiers, find_introductions
from zmqchat.store.accounts import accounts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import batched
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.persons import PersonLinkTable

_FULL_NAME = re.compile(r"\S+ \S.*|[\u3400-\u9fff\uac00-\ud7af]{3}")


class RecentHistory(NamedTuple):
    """Messages of one kind. The dictionaries have an entry for each of their customers."""

    recent: list[RecentMessage]
    dismissed: list[RecentMessage]
    persons: dict[str, str]
    names: dict[str, str]  # all known names, in one text
    written: dict[str, str]  # the customer's own messages

    def one_per_person(self, group: Iterable[RecentMessage]) -> list[RecentMessage]:
        return list({self.persons[one.customer]: one for one in group}.values())


def read(database: Database, kind: Kind, viewer: Viewer, now_ms: int) -> RecentHistory:
    asked = messages.read_recent(database, "question", viewer, now_ms)
    recent = asked if kind == "question" else messages.read_recent(database, kind, viewer, now_ms)
    dismissed = messages.read_dismissed(database, kind, viewer)
    written = {one.customer: "" for one in recent + dismissed}
    for one in asked:
        if one.customer in written:
            written[one.customer] += f"{one.text}\n"
    display_names = accounts.display_names(database, set(written))
    pairs, names = list(_read_links(database, written)), {}
    for customer, details in customer_profile.find_all(database, written).items():
        own = [display_names.get(customer, customer), *find_introductions(written[customer])]
        names[customer] = " ".join(own)
        clues = [details.email, details.said.email, details.proven.email]
        clues += [*find_identifiers(written[customer]), *filter(_FULL_NAME.fullmatch, own)]
        pairs += [(customer, f"\n{clue.lower()}") for clue in clues if clue]
    return RecentHistory(recent, dismissed, _connect(written, pairs), names, written)


def _read_links(database: Database, customers: Collection[str]) -> Iterator[tuple[str, str]]:
    table = PersonLinkTable
    query = table.select(table.customer, table.other).where(table.state != PairState.SEPARATE.value)
    seen, added = set(customers), set(customers)
    while added:
        pairs = [
            pair
            for batch in batched(added)
            for column in (table.customer, table.other)
            for pair in fetch_rows(database, query.where(column.in_(batch)))
        ]
        yield from pairs
        added = {name for pair in pairs for name in pair} - seen
        seen |= added


def _connect(customers: Iterable[str], pairs: Iterable[tuple[str, str]]) -> dict[str, str]:
    """Map each customer to the first one of its connected component."""
    neighbours = defaultdict(list)
    for one, other in pairs:
        neighbours[one].append(other)
        neighbours[other].append(one)
    persons: dict[str, str] = {}
    for customer in customers:
        pending = [customer]
        while pending:
            persons.setdefault(name := pending.pop(), customer)
            pending += neighbours.pop(name, [])
    return persons
