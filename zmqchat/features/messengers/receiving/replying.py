"""Decides which customers get a greeting or an away reply, in the transaction of their messages."""

from collections.abc import Iterator, Sequence

from zmqchat.config import Config
from zmqchat.features.messengers.receiving.records import Written
from zmqchat.store.channels import addresses
from zmqchat.store.channels.automatic_replies import (
    AutomaticReplies,
    find_opening,
    get_away_allowance,
)
from zmqchat.store.database import Store
from zmqchat.store.db.records import Draft


def is_greeted(store: Store, written: Written) -> bool:
    """Without a greeting, the start of a conversation waits for an agent like a question."""
    can = store.messengers.get(written.source.channel) if written.is_start else None
    return bool(can and can.automatic)


def make_replies(
    store: Store, config: Config, now_ms: int, received: Sequence[tuple[Written, Draft]]
) -> Iterator[Draft]:
    replies = AutomaticReplies(store.transactions.database, config, store.name_hash, now_ms)
    with_away_reply = {account.id for account in config.messengers if account.away_reply}
    for written, draft in received:
        customer, language = draft.conversation, written.user.language
        if draft.is_interim:
            yield replies.make_greeting(customer, language)
        elif (
            written.source.id in with_away_reply
            and find_opening(config, customer, now_ms)
            and _takes_away_reply(store, customer, now_ms)
            and (reply := replies.claim_away_reply(customer, language, contact=customer))
        ):
            yield reply


def _takes_away_reply(store: Store, customer: str, now_ms: int) -> bool:
    address = addresses.find_by_customer(store.transactions.database, customer)
    can = store.messengers.get(address.channel) if address else None
    return bool(address and can and not get_away_allowance(can, address, now_ms).reason)
