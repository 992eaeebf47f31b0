"""Accounts, one-time links, disabled and erased users, and the audit log."""

import asyncio
from collections.abc import Awaitable, Callable

import pytest

from tests.store.stores import (
    TempDatabase,
    draft,
    log_in,
    mark,
    one_batch,
    opened,
    send,
    store_draft,
)
from tests.support.accounts import cheap_hashes
from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.database import Store
from zmqchat.store.db import audit_log, erased_names
from zmqchat.store.db.records import AuditEntry, Outcome, Side, Stored
from zmqchat.store.db.transactions import open_database
from zmqchat.store.messages import conversations

PASSWORD = "correct horse"


def add(
    db: TempDatabase, name: str, role: Role = Role.AGENT, password: str | None = PASSWORD
) -> None:
    """Make an account as a command does."""
    with cheap_hashes(), open_database(db.url) as transactions:
        accounts.add_user(transactions, name, role=role, display_name="Ann", password=password)


def disable(db: TempDatabase, name: str) -> None:
    """Disable an account as a command does."""
    with open_database(db.url) as transactions:
        accounts.disable_user(transactions, name)


def add_tombstone(db: TempDatabase, store: Store, name: str) -> None:
    """Record that a person was erased."""
    db.run(f"INSERT INTO erasure (name_hash, erased_at) VALUES ('{store.name_hash(name)}', 1000)")


def code_of(outcome: Outcome) -> ErrorCode | None:
    """Return the error code if the message was refused."""
    return outcome.code if isinstance(outcome, Refused) else None


# -- accounts -----------------------------------------------------------------------------------


async def test_customer_is_created_and_renamed(db: TempDatabase) -> None:
    async with opened(db, clock=lambda: 5000) as store:
        assert await store.read(accounts.find, "v-1") is None
        made = await store.write(accounts.save_customer, "v-1", "Zoe")
        assert (made.name, made.role, made.display_name) == ("v-1", Role.CUSTOMER, "Zoe")
        assert (made.password_hash, made.password_version, made.disabled) == (None, 0, False)
        assert await store.write(accounts.save_customer, "v-1", "Zoe") == made
        renamed = await store.write(accounts.save_customer, "v-1", "zoé")
        assert renamed.display_name == "zoé"
        assert renamed.changed_at_ms > made.changed_at_ms == 5000
        assert await store.read(accounts.find, "v-1") == renamed
    assert db.run("SELECT name FROM user") == [("v-1",)]


async def test_concurrent_saves_create_one_customer(db: TempDatabase) -> None:
    async with opened(db) as one, opened(db, "n2") as two:
        both = [store for store in (one, two) for _ in range(10)]
        found = await asyncio.gather(
            *(store.write(accounts.save_customer, "v-1", "Zoe") for store in both)
        )
        assert len(set(found)) == 1


async def test_save_customer_refuses_disabled_erased_agent_and_invalid_names(
    db: TempDatabase,
) -> None:
    async with opened(db) as store:
        add(db, "Ann")
        add(db, "v-1", Role.CUSTOMER, None)
        disable(db, "v-1")
        add_tombstone(db, store, "v-2")
        for name, shown, code in [
            ("v-1", "Zoe", ErrorCode.DISABLED),
            ("v-2", "Zoe", ErrorCode.ERASED),
            ("Ann", "Zoe", ErrorCode.FORBIDDEN),
            ("v-3", "x" * 65, ErrorCode.BAD_NAME),
        ]:
            with pytest.raises(Refused) as refused:
                await store.write(accounts.save_customer, name, shown)
            assert refused.value.code is code
        assert await store.read(accounts.find, "v-2") is None
        assert (await store.is_erased("v-2"), await store.is_erased("v-1")) == (True, False)


async def test_desk_account_is_created_once_as_admin(db: TempDatabase) -> None:
    async with opened(db) as store:
        made = await store.write(accounts.ensure_desk_account, "super_admin", "Support")
        assert (made.role, made.display_name) == (Role.ADMIN, "Support")
        assert await store.write(accounts.ensure_desk_account, "super_admin", "Other") == made
        await store.write(accounts.save_customer, "desk", "desk")
        assert (await store.write(accounts.ensure_desk_account, "desk", "Desk")).role is Role.ADMIN


async def test_display_names_are_returned_only_if_different(db: TempDatabase) -> None:
    async with opened(db) as store:
        for name, shown in [("v-1", "Zoe"), ("v-2", "v-2"), ("V-1", "Other")]:
            await store.write(accounts.save_customer, name, shown)
        many = ["v-1", "v-2", *(f"nobody{n}" for n in range(1200)), "V-1"]
        assert await store.read(accounts.display_names, many) == {"v-1": "Zoe", "V-1": "Other"}


async def test_changed_since_excludes_new_accounts(db: TempDatabase) -> None:
    async with opened(db) as store:
        for name in ("Ann", "Bob", "Cid"):
            add(db, name)
        await store.write(accounts.save_customer, "v-1", "Zoe")
        since_ms = await store.time_ms()
        assert await store.read(accounts.changed_since, 0) == []
        with open_database(db.url) as transactions:
            accounts.set_password(transactions, "Ann", PASSWORD)
            accounts.disable_user(transactions, "Bob")
        changed = {one.name: one for one in await store.read(accounts.changed_since, since_ms)}
        assert changed.keys() == {"Ann", "Bob"}
        assert (changed["Ann"].password_version, changed["Ann"].disabled) == (2, False)
        assert changed["Bob"].disabled
        newest_ms = max(one.changed_at_ms for one in changed.values())
        assert await store.read(accounts.changed_since, newest_ms + 1) == []
        with open_database(db.url) as transactions:
            assert not accounts.enable_user(transactions, "Bob").disabled


# -- one-time links -----------------------------------------------------------------------------


async def test_link_works_once_and_is_stored_hashed(db: TempDatabase) -> None:
    async with opened(db) as one, opened(db, "n2") as two:
        add(db, "Ann")
        with open_database(db.url) as transactions:
            link = accounts.create_link(transactions, "Ann")
        assert not any(link in str(row) for row in db.run("SELECT * FROM user"))
        assert await one.write(accounts.redeem_link, "x") is None
        both = [store for store in (one, two) for _ in range(5)]
        taken = await asyncio.gather(*(store.write(accounts.redeem_link, link) for store in both))
        assert [account.name for account in taken if account] == ["Ann"]
        assert await one.write(accounts.redeem_link, link) is None


async def test_link_is_invalidated_by_time_new_password_or_disabling(db: TempDatabase) -> None:
    async with opened(db) as store:
        add(db, "Ann")
        with open_database(db.url) as transactions:
            old = accounts.create_link(transactions, "Ann")
            db.run("UPDATE user SET link_expires_at = link_expires_at - 15 * 60000")
            assert await store.write(accounts.redeem_link, old) is None
            stolen = accounts.create_link(transactions, "Ann")
            accounts.set_password(transactions, "Ann", PASSWORD)
            assert await store.write(accounts.redeem_link, stolen) is None
            late = accounts.create_link(transactions, "Ann")
            accounts.disable_user(transactions, "Ann")
            assert await store.write(accounts.redeem_link, late) is None
            for name, code in [("Ann", ErrorCode.DISABLED), ("Bob", ErrorCode.NOT_FOUND)]:
                with pytest.raises(Refused) as refused:
                    accounts.create_link(transactions, name)
                assert refused.value.code is code


# -- admins -------------------------------------------------------------------------------------


async def test_only_a_command_can_lock_out_last_admin(db: TempDatabase) -> None:
    async with opened(db) as store:
        add(db, "Ann", Role.ADMIN)
        add(db, "Bob", Role.ADMIN, password=None)
        add(db, "Cid")
        changes: list[Callable[[str, str], Awaitable[object]]] = [
            lambda name, by: store.write(accounts.disable_user, name, by=by),
            lambda name, by: store.write(accounts.set_role, name, Role.AGENT, by=by),
            lambda name, by: store.write(accounts.invite, name, by=by),
        ]
        before = await store.read(accounts.list_agents)
        for change in changes:
            for by in ("Ann", "Bob"):
                with pytest.raises(Refused) as refused:
                    await change("Ann", by)
                assert refused.value.code is ErrorCode.LAST_ADMIN
        assert await store.read(accounts.list_agents) == before
        await store.write(accounts.set_role, "Cid", Role.ADMIN, by="Ann")
        for change in changes:
            with pytest.raises(Refused, match="only another admin can do this"):
                await change("Ann", "Ann")
        await store.write(accounts.disable_user, "Ann", by="Cid")
        disable(db, "Cid")
        assert [one.name for one in await store.read(accounts.list_agents)] == ["Bob"]


async def test_one_admin_remains_when_two_disable_each_other(db: TempDatabase) -> None:
    async with opened(db) as one, opened(db, "n2") as two:
        for name in ("Ann", "Bob"):
            add(db, name, Role.ADMIN)
        outcomes = await asyncio.gather(
            one.write(accounts.disable_user, "Ann", by="Bob"),
            two.write(accounts.disable_user, "Bob", by="Ann"),
            return_exceptions=True,
        )
        (refused,) = [outcome for outcome in outcomes if isinstance(outcome, Refused)]
        assert refused.code is ErrorCode.LAST_ADMIN
        assert len(await one.read(accounts.list_agents)) == 1


async def test_invitation_replaces_password_and_lasts_a_day(db: TempDatabase) -> None:
    async with opened(db) as store:
        add(db, "Ann")
        link = await store.write(accounts.invite, "Ann", by="root")
        db.run("UPDATE user SET link_expires_at = link_expires_at - 23 * 3600000")
        account = await store.write(accounts.redeem_link, link)
        assert account is not None
        assert (account.password_hash, account.password_version) == (None, 2)
        account = await store.write(accounts.set_first_password, "Ann", "a hash", "Ann")
        assert (account.password_hash, account.password_version) == ("a hash", 3)


# -- disabled and erased users ------------------------------------------------------------------


async def test_messages_from_disabled_users_are_refused(db: TempDatabase) -> None:
    async with opened(db) as store:
        add(db, "Ann")
        await store.write(accounts.save_customer, "u1", "Zoe")
        await store_draft(store, draft("u1", "before"))
        for name in ("Ann", "u1"):
            disable(db, name)
        async with one_batch(store, db):
            sent = [
                send(store, draft("u1", "a", client_id="c1")),
                send(store, draft("u1", "b", agent="Ann")),
                send(store, draft("u1", "c", agent="Bob")),
                send(store, draft("u2", "d")),
                send(store, draft("u3", "e", agent="Ann", client_id="c2")),
            ]
        outcomes = await asyncio.gather(*sent)
        disabled = ErrorCode.DISABLED
        assert [code_of(one) for one in outcomes] == [disabled, disabled, None, None, disabled]
        assert isinstance(outcomes[0], Refused)
        assert outcomes[0].client_id == "c1"
        assert [one.msg for one in (await store.read(conversations.read_page, "u1")).messages] == [
            "before",
            "c",
        ]
        assert await store.read(conversations.last_seq, "u3") == 0
        with pytest.raises(Refused, match="disabled: 'Ann'"):
            await log_in(store, "Ann", "s1")
        with open_database(db.url) as transactions:
            accounts.enable_user(transactions, "u1")
        await store_draft(store, draft("u1", "again", client_id="c1"))


async def test_no_conversation_is_created_for_erased_name(db: TempDatabase) -> None:
    async with opened(db) as store:
        add_tombstone(db, store, "u1")
        async with one_batch(store, db):
            sent = [
                send(store, draft("u1", "a")),
                send(store, draft("u1", "b", client_id="c1")),
                send(store, draft("u1", "b", client_id="c1")),
                send(store, draft("u1", "c", agent="Ann")),
                send(store, draft("u2", "d")),
            ]
            read = mark(store, "u1", Side.DESK, 1)
        outcomes = await asyncio.gather(*sent)
        assert [code_of(one) for one in outcomes] == [ErrorCode.ERASED] * 4 + [None]
        assert await read is None
        assert db.run("SELECT customer FROM conversation ORDER BY customer") == [
            ("first",),
            ("u2",),
        ]
    assert (store.counts.stored, store.counts.refused) == (2, 4)


async def test_erased_agent_cannot_write_or_log_in(db: TempDatabase) -> None:
    async with opened(db) as store:
        await store_draft(store, draft("u1", "hi"))
        add_tombstone(db, store, "Ann")
        async with one_batch(store, db):
            sent = send(store, draft("u1", "a", agent="Ann"))
            login = asyncio.ensure_future(log_in(store, "Ann", "s1"))
            other = asyncio.ensure_future(log_in(store, "Bob", "s1"))
            await asyncio.sleep(0)
        assert code_of(await sent) is ErrorCode.ERASED
        with pytest.raises(Refused, match=r"erased.*'Ann'"):
            await login
        assert (await other).epoch == 1
        assert isinstance(await send(store, draft("u1", "b", agent="Bob")), Stored)
    assert db.run("SELECT user FROM login") == [("Bob",)]


async def test_all_nodes_hash_erased_names_alike(db: TempDatabase) -> None:
    async with opened(db) as one, opened(db, "n2") as two:
        hashes = {name: one.name_hash(name) for name in ("u1", "U1", "你好")}
        assert len(set(hashes.values())) == 3
        assert all(two.name_hash(name) == known for name, known in hashes.items())
        add_tombstone(db, one, "u1")
        (found,) = await two.read(erased_names.erased_since, 1000)
        assert (found.name_hash, found.erased_at_ms) == (hashes["u1"], 1000)
        assert await two.read(erased_names.erased_since, 1001) == []


# -- the audit ----------------------------------------------------------------------------------


async def test_audit_entries_have_time_and_node(db: TempDatabase) -> None:
    async with opened(db, clock=lambda: 7000) as store:
        await store.write(audit_log.record, AuditEntry("sign_in", "Ann", address="10.0.0.1"))
        await store.write(
            audit_log.record, AuditEntry("session_closed", "n1", subject="Ann", detail="disabled")
        )
        await store.write(audit_log.record, AuditEntry("sign_in_failed", "Bob"))
    with open_database(db.url) as transactions:
        entries = audit_log.read(transactions.database, limit=10)
        assert [one.action for one in entries] == ["sign_in_failed", "session_closed", "sign_in"]
        assert entries[2] == AuditEntry("sign_in", "Ann", address="10.0.0.1", at_ms=7000, node="n1")
        anns = audit_log.read(transactions.database, user="Ann", limit=1)
        assert [one.detail for one in anns] == ["disabled"]


async def test_audit_log_truncates_and_sanitizes_names(db: TempDatabase) -> None:
    async with opened(db) as store:
        await store.write(
            audit_log.record, AuditEntry("a" * 99, "你" * 99, "\ud800", "x" * 99, "y" * 999)
        )
    with open_database(db.url) as transactions:
        (entry,) = audit_log.read(transactions.database, limit=10)
    assert (entry.action, entry.actor, entry.subject) == ("a" * 32, "你" * 64, "?")
    assert (entry.address, entry.detail) == ("x" * 64, "y" * 255)


async def test_audit_log_uses_pseudonym_for_erased_person(db: TempDatabase) -> None:
    async with opened(db) as store:
        add_tombstone(db, store, "Ann")
        await store.write(audit_log.record, AuditEntry("session_closed", "n1", subject="Ann"))
        await store.write(audit_log.record, AuditEntry("sign_in_failed", "Ann"))
    pseudonym = f"erased-{store.name_hash('Ann')[:8]}"
    rows = db.run("SELECT actor, subject FROM audit ORDER BY id")
    assert rows == [("n1", pseudonym), (pseudonym, None)]


async def test_only_successful_account_changes_are_audited(db: TempDatabase) -> None:
    async with opened(db):
        add(db, "Ann")
        with open_database(db.url) as transactions:
            accounts.set_password(transactions, "Ann", PASSWORD)
            accounts.create_link(transactions, "Ann")
            accounts.disable_user(transactions, "Ann")
            accounts.enable_user(transactions, "Ann")
            for failing in (accounts.disable_user, accounts.enable_user, accounts.create_link):
                with pytest.raises(Refused, match="there is no account 'Bob'"):
                    failing(transactions, "Bob")
            with pytest.raises(Refused, match="account 'Ann' already exists"):
                accounts.add_user(transactions, "Ann", role=Role.ADMIN, password=None)
            with pytest.raises(Refused, match="7 characters; expected 8 to 1024"):
                accounts.set_password(transactions, "Ann", "x" * 7)
            entries = audit_log.read(transactions.database, limit=10)
            assert [one.name for one in accounts.list_users(transactions)] == ["Ann"]
    assert [one.action for one in reversed(entries)] == [
        "user_added",
        "password_set",
        "link_made",
        "user_disabled",
        "user_enabled",
    ]
    assert {(one.actor, one.subject, one.node) for one in entries} == {("operator", "Ann", "")}
