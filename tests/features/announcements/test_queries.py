"""Storing and polling announcements."""

import pytest

from tests.store.stores import TempDatabase, opened
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.announcements import queries as announcements
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import purge
from zmqchat.protocol.client_events import Recipients
from zmqchat.store.db import audit_log
from zmqchat.store.db.transactions import open_database


async def test_only_accepted_announcements_are_audited(db: TempDatabase) -> None:
    async with opened(db) as store:
        made = await store.write(
            announcements.add, "Closed <today>", Recipients.CUSTOMERS, by="root"
        )
        assert await store.read(announcements.list_unseen, []) == [(made, Recipients.CUSTOMERS)]
        for text, code in (
            (" ", ErrorCode.EMPTY_MESSAGE),
            ("x" * 2001, ErrorCode.MESSAGE_TOO_LARGE),
        ):
            with pytest.raises(Refused) as refused:
                await store.write(announcements.add, text, Recipients.ALL)
            assert refused.value.code is code
        (entry,) = await store.read(audit_log.read)
        assert (entry.action, entry.actor) == ("announced", "root")
        assert entry.detail == "to customers: Closed <today>"


async def test_announcement_committed_out_of_order_is_found(db: TempDatabase) -> None:
    async with opened(db) as store:
        made = [await store.write(announcements.add, f"{n}", Recipients.ALL) for n in range(60)]
        known = await store.read(announcements.recent_ids)
        assert known == [one.id for one in reversed(made)][: announcements.TRACKED_IDS]
        late = known[7]
        known[7] = made[-1].id + 1
        assert [one.id for one, _ in await store.read(announcements.list_unseen, known)] == [late]


async def test_ids_are_not_reused_after_purge(db: TempDatabase) -> None:
    async with opened(db, clock=lambda: 0) as store:
        for text in ("old", "newer"):
            await store.write(announcements.add, text, Recipients.ALL)
        known = await store.read(announcements.recent_ids)
        with open_database(db.url) as transactions:
            for dry_run in (True, False):
                assert (
                    purge.purge(transactions, DATA, days=1, dry_run=dry_run)["announcements"] == 1
                )
        new = await store.write(announcements.add, "new", Recipients.ALL)
        assert await store.read(announcements.list_unseen, known) == [(new, Recipients.ALL)]
