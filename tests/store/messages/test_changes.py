"""The changes that a polling customer reads."""

from tests.store.stores import draft, opened, store_draft
from zmqchat.protocol.client_events import Position
from zmqchat.store.messages import changes, edits


async def test_edits_are_listed_once_per_message_and_up_to_a_limit(db, monkeypatch):
    monkeypatch.setattr(changes, "MAX_CHANGES", 1)
    async with opened(db) as store:
        for user in ("u1", "u1", "u2"):
            await store_draft(store, draft(user, "original"))
        for user, text in (("u1", "one"), ("u1", "two"), ("u2", "another customer's")):
            await store.write(edits.change, user, 1, user, text)
        found = await store.read(changes.read, "u1", Position(2), 0)
        assert [message.msg for message in found.edits] == ["two"]
        await store.write(edits.change, "u1", 2, "u1", "three")
        assert not (await store.read(changes.read, "u1", Position(2), 0)).complete


async def test_edit_that_commits_a_minute_late_is_listed(db):
    async with opened(db) as store:
        await store_draft(store, draft("u1", "typo"))
        polled_ms = await store.time_ms() + 60_000
        await store.write(edits.change, "u1", 1, "u1", "fixed")
        found = await store.read(changes.read, "u1", Position(1), polled_ms)
        assert [message.msg for message in found.edits] == ["fixed"]
