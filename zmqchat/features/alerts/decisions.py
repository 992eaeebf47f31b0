"""Stores decisions about alerts exactly once, together with their notifications.

Each decision carries the timestamp of the previous one, and is discarded if another decision has
been stored since (compare-and-swap). A node therefore cannot repeat an escalation step or bypass a
throttle, even after losing its lease or when retrying a commit.
"""

from collections.abc import Mapping, Sequence, Set
from typing import NamedTuple

from zmqchat.features.alerts.unattended import EscalationStep, UnattendedCase
from zmqchat.store.db import believed_date, key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.paging import MAX_PARAMETERS, batched
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import (
    AlertStepTable,
    AlertThrottleTable,
    ConversationTable,
    NotificationTable,
    fetch_rows,
)
from zmqchat.store.notifications import notifications
from zmqchat.store.notifications.notifications import (
    MAX_AGE_MS,
    Medium,
    Notification,
    NotificationKind,
)

_LAST_DECISION_KEY = "alerts_decided_at"


class Destination(NamedTuple):
    """An agent's devices or inbox, a team address, or a group chat; each has its own throttle."""

    medium: Medium
    agent: str | None = None
    target: str = ""  # a team or group chat id


class LastAlert(NamedTuple):
    """The latest notification for a destination."""

    at_ms: int = 0
    conversation: int | None = None  # None if the notification listed several conversations


class AlertDecision(NamedTuple):
    """The escalation steps and notifications that are due."""

    at_ms: int  # increases strictly from one decision to the next, except at a set-back
    steps: Sequence[tuple[UnattendedCase, EscalationStep]]
    notifications: Mapping[Destination, Notification]
    # These get a live chat ahead of other cases. Their throttle stays, so that the others follow.
    out_of_turn: Set[Destination] = frozenset()


def last_decision_ms(database: Database) -> int:
    return int(key_values.get(database, _LAST_DECISION_KEY) or 0)


def last_alerts(database: Database) -> dict[Destination, LastAlert]:
    table = AlertThrottleTable
    query = table.select(table.medium, table.agent, table.target, table.at, table.conversation)
    return {
        Destination(Medium(medium), agent, target): LastAlert(at_ms, conversation)
        for medium, agent, target, at_ms, conversation in fetch_rows(database, query)
    }


def commit(
    transactions: Transactions,
    decision: AlertDecision,
    previous_ms: int,
    devices: Mapping[str, Sequence[str]],
) -> None:
    """Store a decision unless it is outdated; ``devices`` lists device ids by agent."""
    database = transactions.database
    key_values.set_default(database, _LAST_DECISION_KEY, "0")
    with transactions.write() as now_ms:
        if _refers_to_erased_user(transactions, decision):
            return
        if not key_values.swap(database, _LAST_DECISION_KEY, str(previous_ms), str(decision.at_ms)):
            return
        _add_steps(database, decision)
        targets: dict[Notification, list[tuple[Medium, str]]] = {}
        for destination, notification in decision.notifications.items():
            medium, agent, target = destination
            ids = devices[agent] if agent and medium is Medium.PUSH else [target]
            targets.setdefault(notification, []).extend((medium, target_id) for target_id in ids)
            if destination not in decision.out_of_turn:
                _set_last_alert(database, destination, notification, decision.at_ms)
        for notification, deliveries in targets.items():
            notifications.add(database, now_ms, notification, deliveries)
        _delete_expired(database, now_ms)


def _refers_to_erased_user(transactions: Transactions, decision: AlertDecision) -> bool:
    database, planned = transactions.database, decision.notifications.values()
    conversation_ids = {case.row for case, _ in decision.steps} | {
        notification.conversation for notification in planned
    }
    existing_count = sum(
        ConversationTable.select().where(ConversationTable.id.in_(batch)).bind(database).count()
        for batch in batched(conversation_ids)
    )
    agents = {notification.agent for notification in planned if notification.agent}
    return existing_count < len(conversation_ids) or any(
        transactions.erased_names.is_erased(database, agent) for agent in agents
    )


def _add_steps(database: Database, decision: AlertDecision) -> None:
    table = AlertStepTable
    # The foreign key locks each conversation. Sort by name, like the message writer, to avoid
    # deadlocks.
    for batch in batched(sorted(decision.steps, key=lambda pair: pair[0].customer)):
        rows = [(case.row, case.since_ms, step.value, decision.at_ms) for case, step in batch]
        columns = [table.conversation, table.waiting_since, table.step, table.at]
        table.insert_many(rows, columns).on_conflict_ignore().execute(database)


def _set_last_alert(
    database: Database, destination: Destination, notification: Notification, at_ms: int
) -> None:
    table, (medium, agent, target) = AlertThrottleTable, destination
    is_about_one_case = notification.kind is NotificationKind.WAITING
    values = {"at": at_ms, "conversation": notification.conversation if is_about_one_case else None}
    is_destination = (
        (table.medium == medium.value) & (table.agent == agent) & (table.target == target)
    )
    if not table.update(**values).where(is_destination).execute(database):
        table.insert(medium=medium.value, agent=agent, target=target, **values).execute(database)


def _delete_expired(database: Database, now_ms: int) -> None:
    cutoff_ms = believed_date.expiry_time_ms(database, now_ms) - MAX_AGE_MS
    for table in (AlertStepTable, NotificationTable):
        expired = table.select(table.id).where(table.at < cutoff_ms)
        if rows := [row for (row,) in fetch_rows(database, expired.limit(MAX_PARAMETERS))]:
            table.delete().where(table.id.in_(rows)).execute(database)
