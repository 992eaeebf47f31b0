"""When the record of past alerts expires, and which of its times must not lie in the future."""

from typing import Any

from peewee import fn

from zmqchat.features.alerts.problems import queries
from zmqchat.store.declarations import FeatureData, PurgeRule, TimeColumn, TimeKey
from zmqchat.store.models import AlertStepTable, AlertThrottleTable, ConversationTable


def _is_old_alert_step(cutoff_ms: int) -> Any:
    """Match escalation steps of past alerts only; deleting a current step would repeat it."""
    still_waiting = ConversationTable.select().where(
        ConversationTable.id == AlertStepTable.conversation,
        ConversationTable.waiting_since <= AlertStepTable.waiting_since,
    )
    return (AlertStepTable.at < cutoff_ms) & ~fn.EXISTS(still_waiting)


DATA = FeatureData(
    purge_rules=[
        PurgeRule("alert steps", AlertStepTable, _is_old_alert_step, after="notifications")
    ],
    stored_times=[
        TimeKey("alerts_decided_at"),
        TimeColumn(AlertStepTable.at),
        TimeColumn(AlertThrottleTable.at),
        queries.STORED_TIME,
    ],
)
