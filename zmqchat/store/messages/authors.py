"""Distinguishes the team's people from bots and automatic messages."""

from collections.abc import Collection

from peewee import JOIN, fn

from zmqchat.store.cases.case_state import SYSTEM_AUTHOR
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.rows import is_bot_account
from zmqchat.store.models import ConversationTable, MessageTable, UserTable


def has_person_answered(
    database: Database, customer: str, among_seqs: Collection[int] | None = None
) -> bool:
    """Whether an agent, not a bot, has written to a customer, whether or not it has arrived."""
    message = MessageTable
    query = message.select(message.id).join(ConversationTable)
    query = query.join(UserTable, JOIN.LEFT_OUTER, on=UserTable.name == message.author).where(
        ConversationTable.customer == customer,
        message.author.not_in([customer, SYSTEM_AUTHOR.account]),
        fn.COALESCE(is_bot_account(), 0) == 0,
    )
    if among_seqs is None:  # nobody has read each conversation that got a notice to many
        query = query.where(~message.is_agent_notice)
    else:
        query = query.where(message.seq.in_(list(among_seqs)))
    return bool(query.exists(database))
