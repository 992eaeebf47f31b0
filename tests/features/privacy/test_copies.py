"""No copy of a text or a name outlives its withdrawal, erasure or retention.

The tests search every column of every table, so they also cover tables that are added later.
"""

import time
from collections.abc import Callable
from types import SimpleNamespace
from typing import Any

import msgspec
import pytest

from tests.features.privacy.copies import DESK, TEXT, erase, places, run_retention
from tests.features.search.searching import search_of
from tests.store.stores import TempDatabase, draft, opened, store_draft
from zmqchat.config import Retention
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.export import datasets
from zmqchat.features.installed import DATA
from zmqchat.features.labels import queries as labels
from zmqchat.features.privacy import privacy, purge
from zmqchat.features.search import customers as customer_search
from zmqchat.protocol.cases import Rating
from zmqchat.protocol.client_events import File, Role
from zmqchat.protocol.customer_profile import CustomerAttributes
from zmqchat.protocol.webhooks import EventKind
from zmqchat.store.accounts import accounts, profiles, read_log
from zmqchat.store.accounts.read_log import ReadAccess, ReadKind
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Close, Give, Reopen, Snooze
from zmqchat.store.cases.case_state import Author
from zmqchat.store.database import Store
from zmqchat.store.db import audit_log, bulk
from zmqchat.store.db.events import Receiver
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import Transactions, open_database
from zmqchat.store.messages import (
    conversation_lists,
    customer_profile,
    edits,
    files,
    scheduled,
)
from zmqchat.store.person import Identifiers

CUSTOMER, NAME, EMAIL = "v-0a1b2c", "Özlem Çelik", "oc@home.example"
AGENT, AGENT_NAME, AGENT_EMAIL = "jnovak", "Jiří Novák", "jn@shop.example"
CUSTOMER_TERMS = (TEXT, "özlem", "çelik", EMAIL, "+41 44 123 45 67")
HOOK = Receiver("hook", frozenset(EventKind))
OLD_MS = 1000 * purge.DAY_MS


async def search(store: Store, *texts: str) -> None:
    for text in texts:
        await store.write(read_log.record, ReadAccess("lead", ReadKind.SEARCHED, detail=text))


async def index(store: Store) -> None:
    for _ in range(3):
        await search_of(store).index_batch()


async def send_file(store: Store) -> None:
    upload = await store.write(files.begin_upload, CUSTOMER, CUSTOMER)
    await store.add_chunk(upload, 0, TEXT.encode())
    file = File(upload.id, f"{TEXT}.txt", "text/plain", len(TEXT))
    await store.write(files.finish_upload, upload, file)
    await store_draft(store, msgspec.structs.replace(draft(CUSTOMER, TEXT), file=file.id))


async def converse(store: Store) -> None:
    """Store a conversation that leaves copies wherever the product makes them."""
    await store.write(
        accounts.add_user,
        AGENT,
        role=Role.AGENT,
        display_name=AGENT_NAME,
        email=AGENT_EMAIL,
        password=None,
    )
    await store.write(accounts.save_customer, CUSTOMER, NAME)
    said = CustomerAttributes(fields={"Phone": "+41 44 123 45 67"})
    await store.write(customer_profile.update, CUSTOMER, {"email": EMAIL, "said": said})
    await store_draft(store, draft(CUSTOMER, f"my {TEXT}"))
    await store.write(edits.change, CUSTOMER, 1, CUSTOMER, f"my {TEXT} is ill")
    await send_file(store)
    answer = draft(CUSTOMER, f"Dear {NAME}, get well", agent=AGENT)
    await store_draft(store, msgspec.structs.replace(answer, agent=AGENT_NAME, reply_to=1))
    await store.write(
        cases.add_note, CUSTOMER, Author(AGENT, AGENT_NAME), f"{NAME} has a {TEXT}", None
    )
    await store.write(labels.apply, CUSTOMER, [(await store.write(labels.create, "pets")).id])
    await store.write(cases.act, CUSTOMER, Close(Author(AGENT, AGENT_NAME)))
    await store.write(cases.rate, CUSTOMER, Rating.BAD, f"poor {TEXT}")
    for action in (
        Reopen(Author(AGENT, AGENT_NAME)),
        Give(Author("lead", "Lead"), AGENT, seen=AGENT, note=f"@{AGENT} the {TEXT}"),
        Snooze(Author(AGENT, AGENT_NAME), reminder=f"@{AGENT} the {TEXT}"),
    ):
        await store.write(cases.act, CUSTOMER, action)
    later = draft(CUSTOMER, f"How is the {TEXT}?", agent="lead", client_id="c")
    due_ms = await store.time_ms() + 1
    await store.write(scheduled.add, later, due_ms, is_held=False, node=1, max_scheduled=1)
    download = ReadAccess(AGENT, ReadKind.EXPORTED, CUSTOMER, f"{TEXT}.txt")
    await store.write(read_log.record, download)
    await search(store, "özlem çelik", "CELIK", "çeli öz", f'refund "{NAME}"', "+41441234567")
    await index(store)


# -- withdrawal ---------------------------------------------------------------------------------


async def test_text_that_a_customer_withdraws_is_nowhere(db: TempDatabase) -> None:
    async with opened(db, receivers=[HOOK]) as store:
        await send_file(store)
        await index(store)
        assert {"search_text.tokens", "file_chunk.data"} < places(db, TEXT)
        await store.write(edits.change, CUSTOMER, 1, CUSTOMER, None)
    assert places(db, TEXT) == set()


# -- erasure ------------------------------------------------------------------------------------


async def test_erased_customer_is_nowhere(db: TempDatabase) -> None:
    async with opened(db, receivers=[HOOK]) as store:
        await converse(store)
        refusal = str(Refused(ErrorCode.DISABLED, repr(CUSTOMER)))
        await store.write(audit_log.record, AuditEntry("refused", "?", detail=refusal))
        await store.write(audit_log.record, AuditEntry("given_up", "mail", detail=f"550 {EMAIL}"))
        await search(store, "refund")
        assert {"user_word.word", "details_word.word", "note_word.word"} < places(
            db, *CUSTOMER_TERMS
        )
        assert erase(db, CUSTOMER) == {}
        await store.write(audit_log.record, AuditEntry("refused", CUSTOMER, detail=refusal))
    assert places(db, CUSTOMER, *CUSTOMER_TERMS) == set()
    assert places(db, "refund") == {"read_log.detail"}


@pytest.mark.long
async def test_erased_team_member_is_nowhere(db: TempDatabase) -> None:
    async with opened(db, receivers=[HOOK]) as store:
        await converse(store)
        await store.write(profiles.update, AGENT, by=AGENT, is_public=True)
        for note in ("@JIRI NOVAK, please", "ask @jiří", f"@{AGENT}!"):
            await store.write(cases.add_note, CUSTOMER, Author("lead", "Lead"), note, None)
        for entry in (
            AuditEntry("sign_in_failed", AGENT_EMAIL.upper(), address="10.0.0.1"),
            AuditEntry("sign_in_failed", AGENT.title(), address="10.0.0.1"),
            AuditEntry("sso_refused", "?", detail=f"account {AGENT!r} already exists"),
            AuditEntry("setting_changed", "lead", before={"team_email": AGENT_EMAIL}),
        ):
            await store.write(audit_log.record, entry)
        await search(store, "novák")
        await index(store)
        assert erase(db, AGENT) == {}
    assert places(db, AGENT, "jiří", "novák", AGENT_EMAIL, "10.0.0.1") == set()
    assert places(db, "please") == {"case_entry.msg", "note_word.word"}


async def test_erased_admin_is_not_named_as_having_ended_a_session(db: TempDatabase) -> None:
    async with opened(db) as store:
        await converse(store)
        own, other = (
            AuditEntry("session_closed", "n1", CUSTOMER, detail=f"ended by {name}")
            for name in (AGENT, f"{AGENT} 2")
        )
        for entry in (own, other):
            await store.write(audit_log.record, entry)
        erase(db, AGENT)
        await store.write(audit_log.record, own)  # a node writes it in the background
        details = [entry.detail or "" for entry in await store.read(audit_log.read)]
    assert [detail for detail in details if AGENT in detail] == [other.detail]


async def test_texts_of_others_are_reported_and_kept(db: TempDatabase) -> None:
    async with opened(db) as store:
        await converse(store)
        await store_draft(store, draft("u2", "I ordered it for OZLEM CELIK."))
        await store.write(customer_profile.update, "u2", {"email": EMAIL})
    assert erase(db, CUSTOMER) == {"message": 1, "customer_details": 1}


async def test_check_finds_copies_in_logs_and_erasure_can_be_repeated(db: TempDatabase) -> None:
    """Release 0.3 left such copies."""
    async with opened(db) as store:
        await store_draft(store, draft(CUSTOMER, "hi"))
        erase(db, CUSTOMER)
        await search(store, f"{CUSTOMER} refund")
    with open_database(db.url) as transactions:
        assert privacy.count_remaining(transactions, CUSTOMER)["read_log"] == 1
    erase(db, CUSTOMER)
    assert places(db, CUSTOMER) == set()


@pytest.mark.long
async def test_final_transaction_changes_only_the_newest_rows(
    db: TempDatabase, monkeypatch: pytest.MonkeyPatch
) -> None:
    """It blocks all messages, so it must neither change nor read old rows."""
    async with opened(db, clock=lambda: OLD_MS, receivers=[HOOK]) as store:
        await converse(store)
    exclusive, is_searched_by, checked = Transactions.exclusive, Identifiers.is_searched_by, []

    def begin_final(transactions: Transactions) -> Any:
        assert places(db, TEXT) == {"conversation.reminder", "scheduled_message.msg"}  # limited
        read_log.record(transactions, ReadAccess("lead", ReadKind.SEARCHED, detail="özlem"))
        checked.clear()
        return exclusive(transactions)

    def check(identifiers: Identifiers, query: str) -> bool:
        checked.append(query)
        return is_searched_by(identifiers, query)

    db.run(
        f"INSERT INTO read_log (at, agent, kind, detail) VALUES ({OLD_MS}, 'a', 'searched', 'b')"
    )
    monkeypatch.setattr(Transactions, "exclusive", begin_final)
    monkeypatch.setattr(Identifiers, "is_searched_by", check)
    with open_database(db.url) as transactions:
        privacy.erase(transactions, DATA, CUSTOMER, desk=DESK)
    assert checked == ["özlem"]
    assert places(db, *CUSTOMER_TERMS) == set()


@pytest.mark.parametrize("change", ["erase", "delete label"])
async def test_many_rows_are_changed_in_small_transactions(
    db: TempDatabase, monkeypatch: pytest.MonkeyPatch, change: str
) -> None:
    async with opened(db) as store:
        label = await store.write(labels.create, "pets")
        for number in range(5):
            await store_draft(store, draft("u1", "hi"))
            await store_draft(store, draft(f"c{number}", "hi"))
            await store.write(labels.apply, f"c{number}", [label.id])
    runs: dict[str, tuple[str, Callable[[Transactions], object]]] = {
        "erase": ("message WHERE author = 'u1'", lambda t: privacy.erase(t, DATA, "u1", desk=DESK)),
        "delete label": ("topic_label", lambda t: labels.delete(t, label.id)),
    }
    rows, run = runs[change]
    remaining: list[int] = []
    monkeypatch.setattr(bulk, "BATCH_ROWS", 2)
    pause = SimpleNamespace(
        monotonic=time.monotonic,
        sleep=lambda _: remaining.append(db.run(f"SELECT COUNT(*) FROM {rows}")[0][0]),
    )
    monkeypatch.setattr(bulk, "time", pause)
    with open_database(db.url) as transactions:
        run(transactions)
    assert remaining == [3, 1, 0]


# -- retention ----------------------------------------------------------------------------------


@pytest.mark.long
@pytest.mark.parametrize("is_blocked", [False, True])
async def test_expired_conversation_leaves_only_its_counter(
    db: TempDatabase, is_blocked: bool
) -> None:
    async with opened(db, clock=lambda: OLD_MS, receivers=[HOOK]) as store:
        await converse(store)
        await store.write(cases.act, CUSTOMER, Close(Author(AGENT, AGENT_NAME)))
    if is_blocked:
        db.run(f"UPDATE user SET disabled_at = 1 WHERE name = '{CUSTOMER}'")
    async with opened(db) as store:
        await run_retention(store, Retention(conversations_days=30))
        assert places(db, *CUSTOMER_TERMS) == set()
        own_periods = {"read_log.conversation"}
        block = {"user.name", "user.display_name"} if is_blocked else set()
        assert places(db, CUSTOMER) == {"conversation.customer"} | own_periods | block
        assert await store.read(conversation_lists.list_heads, before=None, limit=9) == []
        assert await store.read(customer_search.find, CUSTOMER) == []
        (listed,) = (one for one in datasets.DATASETS if one.name == "conversations")
        assert await store.read(datasets.read_page, listed, 0, 9) == {}
        await store_draft(store, draft(CUSTOMER, "welcome back", agent=AGENT))
        (head,) = await store.read(conversation_lists.list_heads, before=None, limit=9)
        assert head.last_seq == 4


async def test_waiting_customer_stays_in_the_queue_without_name_or_text(db: TempDatabase) -> None:
    async with opened(db, clock=lambda: OLD_MS) as store:
        await converse(store)
        await store_draft(store, draft(CUSTOMER, f"and my other {TEXT}?"))
    async with opened(db) as store:
        await store.write(purge.purge, DATA, days=30, pause=lambda _: None)
        (head,) = await store.read(conversation_lists.list_waiting, before=None, limit=9)
    assert (head.conversation, head.last_message) == (CUSTOMER, None)
    assert places(db, *CUSTOMER_TERMS) == set()


async def test_retention_spares_a_waiting_question_with_its_senders_details(db) -> None:
    async with opened(db, clock=lambda: OLD_MS) as store:
        await converse(store)
    async with opened(db, clock=lambda: OLD_MS + 1000) as store:
        await store_draft(store, draft(CUSTOMER, "and my order?"))
    async with opened(db) as store:
        await run_retention(store, Retention(conversations_days=30))
        assert (await store.read(customer_profile.find, CUSTOMER)).email == EMAIL
    assert db.run("SELECT msg FROM message") == [("and my order?",)]
    assert "user.display_name" in places(db, NAME)
    assert places(db, TEXT) == set()


async def test_snoozed_conversation_stays_listed(db: TempDatabase) -> None:
    async with opened(db, clock=lambda: OLD_MS) as store:
        await converse(store)
    async with opened(db) as store:
        await run_retention(store, Retention(conversations_days=30))
        assert await store.read(
            conversation_lists.list_heads, before=None, limit=9, only_snoozed=True
        )
    assert places(db, *CUSTOMER_TERMS) == set()


async def test_scheduled_answer_keeps_the_address(db: TempDatabase) -> None:
    async with opened(db, clock=lambda: OLD_MS) as store:
        await store_draft(store, draft(CUSTOMER, "hi", agent=AGENT))
        await store.write(customer_profile.update, CUSTOMER, {"email": EMAIL})
    async with opened(db) as store:
        answer = draft(CUSTOMER, "tomorrow", agent=AGENT, client_id="later")
        due_ms = await store.time_ms() + 86_400_000
        await store.write(scheduled.add, answer, due_ms, is_held=False, node=1, max_scheduled=9)
        await run_retention(store, Retention(conversations_days=30))
        assert (await store.read(customer_profile.find, CUSTOMER)).email == EMAIL


async def test_recent_note_visit_or_password_keeps_the_name(db: TempDatabase) -> None:
    async with opened(db, clock=lambda: OLD_MS) as store:
        for name in ("noted", "visited", "signs-in", "touched"):
            await store.write(accounts.save_customer, name, NAME)
            await store_draft(store, draft(name, "hi"))
            await store_draft(store, draft(name, "hello", agent=AGENT))
    db.run("UPDATE user SET password_version = 1 WHERE name = 'signs-in'")
    async with opened(db) as store:
        await store.write(cases.add_note, "noted", Author(AGENT, AGENT_NAME), "call back", None)
        await store.write(customer_profile.update, "visited", {"email": EMAIL})
        # Timers change a conversation too.
        db.run(f"UPDATE conversation SET updated_at = {await store.time_ms()}")
        await run_retention(store, Retention(conversations_days=30))
    assert db.run("SELECT name FROM user ORDER BY name") == [
        ("noted",),
        ("signs-in",),
        ("visited",),
    ]


@pytest.mark.long
async def test_changed_period_applies_at_once(db: TempDatabase) -> None:
    async with opened(db, clock=lambda: OLD_MS) as store:
        await store_draft(store, draft(CUSTOMER, TEXT, agent=AGENT))
    async with opened(db) as store:
        await run_retention(store, Retention(files_days=90))
        assert places(db, TEXT)
        await run_retention(store, Retention(files_days=90, conversations_days=30))
    assert places(db, TEXT) == set()
