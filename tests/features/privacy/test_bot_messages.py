"""A customer's data says which messages a bot has written."""

from tests.features.privacy.persons import exported
from tests.store.stores import draft, opened, store_draft
from zmqchat.store.accounts import bots


async def test_only_a_bots_message_is_automatic(db):
    async with opened(db) as store:
        await store.write(bots.renew, "helper", None)
        for agent in (None, "helper", "anna"):
            await store_draft(store, draft("zoe", "Hi", agent=agent))
    messages = [one for one in exported(db, "zoe") if one["kind"] == "message"]
    assert [one.get("automatic") for one in messages] == [None, True, None]
