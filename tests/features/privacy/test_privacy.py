"""Privacy exports, erasures and purges."""

import asyncio
import base64
from typing import Any

import pytest

from tests.features.privacy.persons import DESK, erase, exported, left, store_personal_data
from tests.store.messages.uploading import CHUNK, upload, with_file
from tests.store.stores import TempDatabase, draft, mark, opened, send, store_draft
from tests.support.client import until
from tests.support.processes import PATIENCE_S
from zmqchat.errors import ErrorCode, Refused, StartError
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import purge
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.database import Store
from zmqchat.store.db import audit_log, erased_names
from zmqchat.store.db.records import AuditEntry, Outcome, Side, Stored
from zmqchat.store.db.transactions import open_database
from zmqchat.store.messages import conversations, customer_profile
from zmqchat.store.models import columns_with_names, tables

DAY_MS = 24 * 3600 * 1000


def nonzero(counts: dict[str, int]) -> dict[str, int]:
    return {kind: count for kind, count in counts.items() if count}


def refusal(db: TempDatabase, name: str) -> ErrorCode:
    """Return the reason why an erasure is refused."""
    with pytest.raises(Refused) as refused:
        erase(db, name)
    return refused.value.code


# -- export -------------------------------------------------------------------------------------


async def test_export_contains_all_personal_data(db: TempDatabase) -> None:
    async with opened(db) as store:
        await store_personal_data(store, db)
    records = exported(db, "u1")
    assert [one["kind"] for one in records] == [
        "account",
        "details",
        "conversation",
        "case entry",
        "wait",
        "message",
        "message",
        "login",
        "audit",
    ]
    assert records[-1]["action"] == "export"
    assert (records[0]["name"], records[0]["displayName"]) == ("u1", "Zoe")
    assert records[1]["email"] == "zoe@example.com"
    assert [one["msg"] for one in records if one["kind"] == "message"] == ["I am u1", "hello"]
    assert "Ann" not in {value for one in records for key, value in one.items() if key != "agent"}
    anns = exported(db, "Ann")
    assert [one["kind"] for one in anns] == [
        "account",
        "case entry",
        *["wait"] * 2,
        *["message"] * 2,
        "login",
        *["audit"] * 3,
    ]
    assert [one["conversation"] for one in anns if one["kind"] == "message"] == ["u1", "u2"]
    assert [one["action"] for one in anns[-3:]] == ["export", "sign_in", "user_added"]
    with open_database(db.url) as transactions:
        newest = audit_log.read(transactions.database, limit=1)[0]
    assert (newest.action, newest.actor, newest.subject) == ("export", "operator", "Ann")


async def test_export_contains_the_content_of_own_files_only(db: TempDatabase) -> None:
    async with opened(db) as store:
        own, other = await upload(store, "u1", chunks=2), await upload(store, "u2")
        for name, file in (("u1", own), ("u2", other)):
            await store_draft(store, with_file(draft(name, "look"), file))
    file_record, *parts = (one for one in exported(db, "u1") if one["kind"].startswith("file"))
    assert (file_record["kind"], file_record["id"]) == ("file", own.id)
    assert [(part["file"], part["number"]) for part in parts] == [(own.id, 0), (own.id, 1)]
    assert b"".join(base64.b64decode(part["base64"]) for part in parts) == 2 * CHUNK


async def test_export_omits_the_content_of_files_that_an_agent_has_not_sent(db):
    async with opened(db) as store:
        await store_draft(store, draft("u1", "hello"))
        await upload(store, "u1", "anna")
    for name in ("u1", "anna"):
        assert [one["kind"] for one in exported(db, name) if "file" in one["kind"]] == ["file"]


async def test_large_export_is_complete_and_ordered(db: TempDatabase) -> None:
    async with opened(db) as store:
        sent = [send(store, draft("u1", f"text {n}")) for n in range(1203)]
        await asyncio.gather(*sent)
    records = exported(db, "u1")
    texts = [one["msg"] for one in records if one["kind"] == "message"]
    assert texts == [f"text {n}" for n in range(1203)]


async def test_export_of_unknown_person_is_refused_and_not_audited(db: TempDatabase) -> None:
    async with opened(db):
        with pytest.raises(Refused, match="no data is stored about 'u1'"):
            exported(db, "u1")
    assert db.run("SELECT * FROM audit") == []


# -- erase --------------------------------------------------------------------------------------


async def test_erasure_removes_all_customer_data(db: TempDatabase) -> None:
    async with opened(db) as store:
        await store_personal_data(store, db)
        others = (await store.read(conversations.read_page, "u2")).messages
        assert left(db, "u1").keys() == {
            "conversation",
            "customer_details",
            "message",
            "login",
            "user",
        }
        rows = erase(db, "u1")
        expected = {"login": 1, "message": 2, "conversation": 1, "account": 1}
        expected |= {"case entry": 1, "wait": 1, "details": 1}
        assert nonzero(rows) == expected
        assert left(db, "u1") == {}
        assert await store.read(conversations.last_seq, "u1") == 0
        assert (await store.read(conversations.read_page, "u2")).messages == others
        with pytest.raises(Refused, match=r"was erased.*'u1'"):
            await store.write(accounts.save_customer, "u1", "Zoe")
        outcome = await send(store, draft("u1", "I am back"))
        assert isinstance(outcome, Refused)
        assert outcome.code is ErrorCode.ERASED
        (found,) = await store.read(erased_names.erased_since, 0)
        assert found.name_hash == store.name_hash("u1")
        assert (await store_draft(store, draft("u2", "still here"))).message.seq == 3
    assert refusal(db, "u1") is ErrorCode.ERASED
    assert left(db, "u1") == {}
    with open_database(db.url) as transactions:
        (entry,) = audit_log.read(transactions.database, limit=1)
    assert (entry.action, entry.subject) == ("erase", f"erased-{found.name_hash[:8]}")


async def test_erased_agent_is_anonymized_in_all_conversations(db: TempDatabase) -> None:
    async with opened(db) as store:
        await store_personal_data(store, db)
        erase(db, "Ann")
        assert left(db, "Ann") == {}
        for name in ("u1", "u2"):
            own, answer = (await store.read(conversations.read_page, name)).messages
            assert (own.msg, answer.msg) == (f"I am {name}", "hello")
            assert (answer.seq, answer.sender, answer.agent) == (2, DESK, None)
        pseudonym = f"erased-{store.name_hash('Ann')[:8]}"
    authors = db.run("SELECT DISTINCT author FROM message ORDER BY author")
    assert authors == [(pseudonym,), ("u1",), ("u2",)]
    with open_database(db.url) as transactions:
        entries = {one.action: one for one in audit_log.read(transactions.database)}
    assert entries["sign_in"].actor == pseudonym
    assert entries["sign_in"].address is None
    assert entries["user_added"].subject == pseudonym


async def test_desk_and_unknown_person_cannot_be_erased(db: TempDatabase) -> None:
    async with opened(db) as store:
        await store.write(accounts.ensure_desk_account, DESK, "Support")
        assert refusal(db, DESK) is ErrorCode.FORBIDDEN
        assert refusal(db, "nobody") is ErrorCode.NOT_FOUND
        assert await store.read(erased_names.erased_since, 0) == []


async def test_failed_erasure_can_be_retried(
    db: TempDatabase, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The account and its details, which identify the person, are deleted last."""
    async with opened(db) as store:
        await store_personal_data(store, db)
        add = audit_log.add

        def fail_at_the_end(transactions: Any, now_ms: int, entry: AuditEntry) -> None:
            if entry.action == "erase":
                raise LookupError("a mistake")
            add(transactions, now_ms, entry)

        with monkeypatch.context() as patch:
            patch.setattr(audit_log, "add", fail_at_the_end)
            for name in ("u1", "Ann"):
                with pytest.raises(LookupError):
                    erase(db, name)
        assert left(db, "u1").keys() == {"user", "customer_details", "conversation", "login"}
        assert {"message", "user"} & left(db, "Ann").keys() == {"user"}
        assert await store.read(erased_names.erased_since, 0) == []
        for name in ("u1", "Ann"):
            erase(db, name)
            assert left(db, name) == {}


async def test_customer_erased_during_writes_leaves_no_rows(db: TempDatabase) -> None:
    async with opened(db) as one, opened(db, "n2") as two:
        stop = asyncio.Event()
        outcomes: dict[str, list[Outcome]] = {"u1": [], "u2": []}

        async def stream(store: Store, name: str, agent: str | None) -> None:
            while not stop.is_set():
                outcomes[name] += await asyncio.gather(
                    *(send(store, draft(name, "hi", agent=agent)) for _ in range(20))
                )

        streams = [
            asyncio.ensure_future(stream(store, name, agent))
            for store in (one, two)
            for name, agent in (("u1", None), ("u1", "Ann"), ("u2", None))
        ]
        await until("messages", lambda: min(map(len, outcomes.values())) >= 200, lambda: outcomes)
        await asyncio.to_thread(erase, db, "u1")
        erased_at = {name: len(some) for name, some in outcomes.items()}
        assert left(db, "u1") == {}
        await until(
            "messages", lambda: len(outcomes["u2"]) >= erased_at["u2"] + 200, lambda: outcomes
        )
        stop.set()
        await asyncio.gather(*streams)
        assert left(db, "u1") == {}
        stored = [isinstance(outcome, Stored) for outcome in outcomes["u1"]]
        assert stored[0]
        assert not stored[-1]
        assert all(isinstance(outcome, Stored) for outcome in outcomes["u2"])
        assert await one.read(conversations.last_seq, "u2") == len(outcomes["u2"])


async def test_agent_erased_during_writes_leaves_no_name(db: TempDatabase) -> None:
    async with opened(db) as store:
        with open_database(db.url) as transactions:
            accounts.add_user(transactions, "Ann", role=Role.AGENT, password=None)
        stop = asyncio.Event()
        outcomes: list[Outcome] = []

        async def stream() -> None:
            while not stop.is_set():
                outcomes.extend(
                    await asyncio.gather(
                        *(send(store, draft(f"u{n}", "hi", agent="Ann")) for n in range(20))
                    )
                )

        streaming = asyncio.ensure_future(stream())
        await until("messages", lambda: len(outcomes) >= 200, lambda: outcomes)
        await asyncio.to_thread(erase, db, "Ann")
        erased_at = len(outcomes)
        await until("messages", lambda: len(outcomes) >= erased_at + 100, lambda: outcomes)
        stop.set()
        await streaming
        assert left(db, "Ann") == {}
        codes = {one.code for one in outcomes if isinstance(one, Refused)}
        assert codes <= {ErrorCode.DISABLED, ErrorCode.ERASED}
        assert isinstance(outcomes[-1], Refused)
        kept = sum(isinstance(one, Stored) for one in outcomes)
        assert db.run("SELECT COUNT(*) FROM message") == [(kept,)]


# -- verify -------------------------------------------------------------------------------------

# A minimal row for each place where a name can occur.
PLANTED = {
    "letter": "INSERT INTO letter (author, client_id, agent, kind, state, version, started_at,"
    " updated_at) VALUES ('u1', 'a', '', 'new', 'sent', 'w.1', 0, 0)",
    "set_aside_mark": "INSERT INTO set_aside_mark (agent, seen_until) VALUES ('u1', 0)",
    "customer_record": "INSERT INTO customer_record (customer, address, note, fields_json,"
    " changed_at) VALUES ('u1', '', '', '{}', 0)",
    "person_link": "INSERT INTO person_link (customer, other, state, at)"
    " VALUES ('u0', 'u1', 'linked', 0)",
    "channel_address": "INSERT INTO channel_address (channel, address, customer, is_verified,"
    " created_at) VALUES ('c', 'a', 'u1', 0, 0)",
    "messenger_message": "INSERT INTO messenger_message (key_hash, customer, seq, last_seq,"
    " is_editable, changed_at, outside_id, at) VALUES ('k', 'u1', 1, 1, 0, 0, 'o', 0)",
    "import_origin": "INSERT INTO import_origin (origin_hash, name, is_erased, case_version)"
    " VALUES ('h', 'u1', 0, 0)",
    "messenger_backlog": "INSERT INTO messenger_backlog (customer, content, at)"
    " VALUES ('u1', '{}', 0)",
    "reply_route": "INSERT INTO reply_route (customer, answer, seq, route, at)"
    " VALUES ('u1', '', 0, '{}', 0)",
    "incoming_mail": "INSERT INTO incoming_mail (`key`, mailbox, customer, address, at, envelope,"
    " body, folded) VALUES ('k', 'm', 'u1', 'a', 0, '{}', '', '')",
    "looking": "INSERT INTO looking (node, agent, expires_at) VALUES (1, 'u1', 0)",
    "team_member": "INSERT INTO team_member (team, agent, is_lead) VALUES ('t', 'u1', 0)",
    "read_log": "INSERT INTO read_log (at, agent, kind) VALUES (0, 'u1', 'searched')",
    "picture": "INSERT INTO picture (`key`, type, data, uploader, created_at)"
    " VALUES ('k', 't', 'd', 'u1', 0)",
    "shop_setting": "INSERT INTO shop_setting (section, item, value, version, changed_at,"
    " changed_by) VALUES ('site', 'u1', '{}', 1, 0, 'u1')",
    "conversation": "INSERT INTO conversation (customer, last_seq, customer_read_seq, "
    "desk_read_seq, updated_at) VALUES ('u1', 0, 0, 0, 0)",
    "message": "INSERT INTO message (id, conversation_id, seq, author, kind, audience, sender,"
    " receiver, msg, create_time) SELECT 7, id, 9, 'u1', 'text', 0, 's', 'r', 'm', 0"
    " FROM conversation WHERE customer = 'u2'",
    "login": "INSERT INTO login (user, login_epoch, session, node, incarnation)"
    " VALUES ('u1', 1, 's', 1, 1)",
    "user": "INSERT INTO user (name, role, display_name, password_version, changed_at, created_at)"
    " VALUES ('u1', 'customer', 'Zoe', 0, 0, 0)",
    "customer_details": "INSERT INTO customer_details (customer, told, changed_at)"
    " VALUES ('u1', '{}', 0)",
    "file": "INSERT INTO file (`key`, conversation, uploader, name, type, created_at)"
    " VALUES ('k', 'u2', 'u1', 'u1', 't', 0)",
    "case_entry": "INSERT INTO case_entry (conversation_id, kind, author, agent, given_to, msg,"
    " create_time) SELECT id, 'give', 'a', 'Anna', 'u1', '', 0 FROM conversation"
    " WHERE customer = 'u2'",
    "scheduled_message": "INSERT INTO scheduled_message (author, client_id, sender, receiver, msg,"
    " due_at, is_held) VALUES ('u2', 'c', 'u2', 'u1', 'm', 0, 0)",
    "ended_wait": "INSERT INTO ended_wait (conversation_id, site, since, ended_at, agent)"
    " SELECT id, 'shop', 0, 0, 'u1' FROM conversation WHERE customer = 'u2'",
    "audit": "INSERT INTO audit (at, node, action, actor, detail) VALUES (0, '', 'a', 'o', 'u1')",
}


@pytest.mark.long
async def test_leftover_row_is_detected_in_every_table(db: TempDatabase) -> None:
    async with opened(db) as store:
        await store_draft(store, draft("u2", "u1"))  # other people's messages belong to them
        await store.write(accounts.save_customer, "u2", "u1")
        assert left(db, "u1") == {}
        for table, planting in PLANTED.items():
            db.run(planting)
            assert left(db, "u1").pop(table) == 1
        assert left(db, "u1") == dict.fromkeys(PLANTED, 1)
    looked_into = {str(one._meta.table_name) for one in tables() if columns_with_names(one)}
    assert looked_into == PLANTED.keys(), "a table with names needs a planted row here"


def test_read_only_command_does_not_create_database(unmigrated_db: TempDatabase) -> None:
    with (
        pytest.raises(StartError, match=r"does not exist yet|its schema is pending"),
        open_database(unmigrated_db.url),
    ):
        pass


# -- purge --------------------------------------------------------------------------------------


def purged(db: TempDatabase, days: int = 30, *, dry_run: bool = False) -> dict[str, int]:
    """Purge as a command does."""
    with open_database(db.url) as transactions:
        return purge.purge(transactions, DATA, days=days, dry_run=dry_run)


async def old_and_new(db: TempDatabase) -> None:
    """Store messages, audit entries and customers, some 40 days old and some new."""
    async with opened(db) as store:
        today_ms = await store.time_ms()
    async with opened(db, clock=lambda: today_ms - 40 * DAY_MS) as store:
        await asyncio.gather(*(send(store, draft("u1", f"old {n}")) for n in range(2500)))
        await asyncio.gather(*(send(store, draft("u2", f"old {n}")) for n in range(3)))
        await store.write(audit_log.record, AuditEntry("sign_in", "Ann"))
        for name in ("u1", "v-1", "v-2", "v-3"):
            await store.write(accounts.save_customer, name, "Zoe")
        for name in ("u1", "u2"):  # u2 writes again today
            await store.write(customer_profile.update, name, {"email": f"{name}@example.com"})
    db.run("UPDATE user SET disabled_at = 1 WHERE name = 'v-3'")
    async with opened(db) as store:
        await store.write(accounts.save_customer, "v-2", "Zoé")
        await store_draft(store, draft("u2", "new"))


@pytest.mark.long
async def test_purge_deletes_old_data_and_dry_run_only_counts(db: TempDatabase) -> None:
    await old_and_new(db)
    rows = {
        "messages": 2503,
        "audit entries": 1,
        "customer details": 1,
        "accounts": 2,
        "blocked customer names": 1,
    }
    assert nonzero(purged(db, dry_run=True)) == rows
    assert nonzero(purged(db, 41, dry_run=True)) == {}
    assert db.run("SELECT COUNT(*) FROM message") == [(2504,)]
    assert nonzero(purged(db)) == rows
    assert nonzero(purged(db)) == {}
    assert db.run("SELECT msg FROM message") == [("new",)]
    assert db.run("SELECT customer FROM customer_details") == [("u2",)]
    assert db.run("SELECT name FROM user ORDER BY name") == [("v-2",), ("v-3",)]
    notes = [detail for (detail,) in db.run("SELECT detail FROM audit ORDER BY id")]
    counts = ", ".join(f"{count} {kind}" for kind, count in rows.items() if count)
    assert notes[0] == f"older than 30 days: {counts}"


@pytest.mark.long
async def test_seqs_continue_after_purge(db: TempDatabase) -> None:
    await old_and_new(db)
    async with opened(db) as store:
        now_ms = await store.time_ms()
        assert (
            await store.read(conversations.last_seq, "u1", now_ms + 1),
            await store.read(conversations.last_seq, "u2", now_ms - 60_000),
        ) == (
            2500,
            3,
        )
        purged(db)
        assert (
            await store.read(conversations.last_seq, "u1"),
            await store.read(conversations.last_seq, "u2"),
        ) == (2500, 4)
        assert await store.read(conversations.last_seq, "u1", now_ms + 1) == 2500
        assert await store.read(conversations.last_seq, "u2", now_ms - 60_000) == 3
        assert (await store_draft(store, draft("u1", "next"))).message.seq == 2501
        assert await mark(store, "u1", Side.DESK, 2501) == 2501
        assert [one.seq for one in (await store.read(conversations.read_page, "u1")).messages] == [
            2501
        ]


@pytest.mark.long
async def test_nodes_can_write_during_purge(db: TempDatabase) -> None:
    await old_and_new(db)
    left_over = [2503]
    async with opened(db) as store:
        loop = asyncio.get_running_loop()

        def pause(_: float) -> None:
            left_over.append(db.run(_OLD_MESSAGES)[0][0])
            writing = asyncio.run_coroutine_threadsafe(store_draft(store, draft("u3", "hi")), loop)
            writing.result(PATIENCE_S)

        with open_database(db.url) as transactions:
            await asyncio.to_thread(purge.purge, transactions, DATA, days=30, pause=pause)
        assert await store.read(conversations.last_seq, "u3") == len(left_over) - 1
    assert left_over == [2503, 1503, 503, 0, 0, 0, 0, 0]


async def test_long_messages_are_purged_one_by_one(db: TempDatabase) -> None:
    """Deleting their search tokens is slow, and blocks all other SQLite writers."""
    async with opened(db, clock=lambda: DAY_MS) as store:
        for _ in range(5):
            await store_draft(store, draft("u1", "x" * 19_000))
    left_over: list[int] = []
    with open_database(db.url) as transactions:
        purge.purge(
            transactions,
            DATA,
            days=30,
            pause=lambda _: left_over.append(db.run("SELECT COUNT(*) FROM message")[0][0]),
        )
    assert left_over == [4, 3, 2, 1, 0]


_OLD_MESSAGES = "SELECT COUNT(*) FROM message WHERE msg LIKE 'old%'"
