"""The store's settings are one record, and a command cannot forget masking."""

import pytest

from tests.store.stores import change_rules, draft, opened, send
from zmqchat.config.sections.data import Masking
from zmqchat.store.accounts import accounts
from zmqchat.store.db.transactions import open_database

CARD, MASKED = "4242 4242 4242 4242", "•••• 4242"


async def test_new_rules_apply_to_messages_and_other_writes(db):
    async with opened(db) as store:
        for is_on, expected in [(True, MASKED), (False, CARD)]:
            change_rules(store, masking=Masking(card_numbers=is_on))
            assert (await send(store, draft("u1", CARD))).message.msg == expected
            assert (await store.write(accounts.save_customer, "u1", CARD)).display_name == expected


def test_a_command_stores_no_text_until_masking_is_set(db):
    with open_database(db.url, may_create=True) as transactions:
        with pytest.raises(RuntimeError, match=r"set transactions\.masking"):
            accounts.save_customer(transactions, "u1", CARD)
        transactions.masking = Masking(card_numbers=True)
        assert accounts.save_customer(transactions, "u1", CARD).display_name == MASKED
