"""Login epochs, resumed logins, and drafts from superseded logins."""

import asyncio
import itertools

import pytest

from tests.store.stores import TempDatabase, draft, log_in, one_batch, opened, send, store_draft
from zmqchat.errors import ErrorCode, Refused, StoreUnavailable
from zmqchat.store.db import nodes
from zmqchat.store.db.records import Login, Stored
from zmqchat.store.messages import conversations
from zmqchat.store.writer import logins


async def test_each_login_takes_the_next_epoch_of_its_user(db: TempDatabase) -> None:
    """Epochs are 1, 2, 3 for each user, also when several log in in one batch."""
    async with opened(db) as store:
        assert await log_in(store, "Ann", "s1") == Login("Ann", 1, "s1", 7)
        async with one_batch(store, db):
            users = ("Ann", "Bob", "Ann", "ann", "Ann")
            tasks = [
                asyncio.ensure_future(log_in(store, user, f"t{number}"))
                for number, user in enumerate(users)
            ]
            await asyncio.sleep(0)
        answers = await asyncio.gather(*tasks)
        assert [(one.user, one.epoch) for one in answers] == [
            ("Ann", 2),
            ("Bob", 1),
            ("Ann", 3),
            ("ann", 1),
            ("Ann", 4),
        ]
        newest = await store.read(logins.read_latest, ["Ann", "Bob", "nobody"])
        assert sorted(newest, key=lambda one: one.user) == [
            Login("Ann", 4, "t4", 7),
            Login("Bob", 1, "t1", 7),
        ]


async def test_login_cannot_be_resumed_after_newer_login(db: TempDatabase) -> None:
    async with opened(db) as store:
        await log_in(store, "Ann", "s1")
        for epoch in (2, 3):
            assert await log_in(store, "Ann", "s1", continues=True) == Login("Ann", epoch, "s1", 7)
        other = await log_in(store, "Ann", "s2")
        assert other.epoch == 4
        assert await log_in(store, "Ann", "s1", continues=True) == other
        assert await store.read(logins.read_latest, ["Ann"]) == [other]


async def test_logins_in_one_batch_apply_in_order(db: TempDatabase) -> None:
    async with opened(db) as store:
        await log_in(store, "Ann", "s1")
        async with one_batch(store, db):
            tasks = [
                asyncio.ensure_future(log_in(store, "Ann", session, continues=continues))
                for session, continues in [("s1", True), ("s2", False), ("s1", True), ("s2", True)]
            ]
            await asyncio.sleep(0)
        answers = await asyncio.gather(*tasks)
        assert [(one.session, one.epoch) for one in answers] == [
            ("s1", 2),
            ("s2", 3),
            ("s2", 4),  # refused: the newest login is another's
            ("s2", 4),
        ]


async def test_resuming_unknown_login_logs_in(db: TempDatabase) -> None:
    """This happens after a restore."""
    async with opened(db) as store:
        assert await log_in(store, "Ann", "s1", continues=True) == Login("Ann", 1, "s1", 7)


async def test_drafts_from_superseded_login_are_refused(db: TempDatabase) -> None:
    async with opened(db) as store:
        for number in range(2):
            await log_in(store, "Ann", f"s{number}")
        async with one_batch(store, db):
            sent = [
                send(store, draft("u1", "ghost", client_id="c1", agent="Ann", login_epoch=1)),
                send(store, draft("u1", "alive", client_id="c1", agent="Ann", login_epoch=2)),
                send(store, draft("u1", "customer")),
                send(store, draft("u1", "nameless ghost", agent="Ann", login_epoch=1)),
                send(store, draft("u2", "never logged in", login_epoch=1)),
            ]
        ghost, alive, customer, nameless, other = await asyncio.gather(*sent)
        for refused, client_id in ((ghost, "c1"), (nameless, None)):
            assert isinstance(refused, Refused)
            assert (refused.code, refused.client_id) == (ErrorCode.SUPERSEDED, client_id)
        assert [isinstance(o, Stored) and o.message.seq for o in (alive, customer, other)] == [
            1,
            2,
            1,
        ]
        assert [m.msg for m in (await store.read(conversations.read_page, "u1")).messages] == [
            "alive",
            "customer",
        ]
    assert store.counts.refused == 2


async def test_draft_in_same_batch_as_next_login_is_stored(db: TempDatabase) -> None:
    async with opened(db) as store:
        await log_in(store, "Ann", "s1")
        async with one_batch(store, db):
            login = asyncio.ensure_future(log_in(store, "Ann", "s2"))
            await asyncio.sleep(0)
            sent = send(store, draft("u1", "just in time", agent="Ann", login_epoch=1))
        assert (await login).epoch == 2
        assert isinstance(await sent, Stored)
        late = await send(store, draft("u1", "late", agent="Ann", login_epoch=1))
        assert isinstance(late, Refused)


async def test_retried_batch_is_not_superseded_by_its_own_login(
    db: TempDatabase, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with opened(db) as store:
        await log_in(store, "Ann", "s1")
        database = store._writer.database
        commit = database.commit
        commits = itertools.count(1)

        def commit_and_lose_the_answer() -> None:
            commit()
            if next(commits) == 2:  # the first commit is that of the job that stalls the writer
                raise db.lost_answer()

        async with one_batch(store, db):
            sent = send(store, draft("u1", "once", client_id="c", agent="Ann", login_epoch=1))
            login = asyncio.ensure_future(log_in(store, "Ann", "s2"))
            await asyncio.sleep(0)
            monkeypatch.setattr(database, "commit", commit_and_lose_the_answer)
        outcome = await sent
        assert isinstance(outcome, Stored)
        assert not outcome.duplicate
        assert (await login).epoch == 3  # the epoch of the first try was never handed out
        assert await store.read(conversations.last_seq, "u1") == 1


async def test_draft_without_epoch_ignores_logins(db: TempDatabase) -> None:
    async with opened(db) as store:
        await log_in(store, "Ann", "s1")
        await store_draft(store, draft("u1", "hi", agent="Ann"))
        await store_draft(store, draft("u1", "hi"))
    assert db.run("SELECT user FROM login") == [("Ann",)]


async def test_login_fails_when_queue_is_full_or_store_closes(db: TempDatabase) -> None:
    async with opened(db, max_queued_jobs=2) as store:
        with db.held():
            tasks = [asyncio.ensure_future(log_in(store, "Ann", f"s{n}")) for n in range(3)]
            await asyncio.sleep(0)
            await store.close(deadline_s=0.1)
        for task in tasks:
            with pytest.raises(StoreUnavailable):
                await task


async def test_cluster_secret_is_shared_and_persistent(db: TempDatabase) -> None:
    async with opened(db) as one, opened(db, "n2") as two:
        secrets = await asyncio.gather(
            *(store.write(nodes.cluster_secret) for store in (one, two, one))
        )
    async with opened(db) as later:
        secrets.append(await later.write(nodes.cluster_secret))
    assert len(set(secrets)) == 1
    assert len(secrets[0]) == 32
