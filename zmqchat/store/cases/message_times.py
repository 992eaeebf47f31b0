"""Relates the times of messages to those of a case.

A case follows the database's clock, but a message has the writer's stamp, which stands still in the
future after that clock was set back; see `writer.Writer`. Such a time says neither when the message
came nor what came first. Queries therefore also ask an entry's seq, and the rules discard such a
time with `wait_rules.unless_ahead`. In doubt, the customer waits.
"""

from typing import Any

from peewee import fn

from zmqchat.store.models import CaseEntryTable, MessageTable


def follows_entry(at: Any) -> Any:
    """Match the messages that came after their case's entry of this time, if there is one."""
    entry = CaseEntryTable.alias()
    later = entry.select(entry.id).where(
        entry.conversation == MessageTable.conversation,
        entry.create_time == at,
        entry.seq >= MessageTable.seq,
    )
    return ~fn.EXISTS(later)


def is_after(at: Any) -> Any:
    """Match the messages that came after the action of this time."""
    return (MessageTable.create_time > at) & follows_entry(at)
