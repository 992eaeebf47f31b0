"""What a first, a repeated and an interrupted import store."""

import asyncio
import contextlib
import itertools
import random

import pytest

from tests.features.importing.loading.histories import (
    START_MS,
    Scripted,
    at,
    column,
    counts,
    history,
    run,
    texts,
)
from tests.features.privacy.copies import erase, places
from tests.store.stores import draft, opened, store_draft
from zmqchat.config.sections.data import Masking
from zmqchat.features.importing.format.errors import BadImport
from zmqchat.features.importing.format.records import Account, ChannelAddress, File, SavedReply
from zmqchat.features.importing.format.report import ImportCounts
from zmqchat.features.importing.loading import builder, staging
from zmqchat.features.installed import DATA
from zmqchat.features.privacy.purge import purge
from zmqchat.features.replies import queries as replies
from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES, Role
from zmqchat.protocol.customer_profile import CustomerAttributes
from zmqchat.store.accounts import accounts
from zmqchat.store.accounts.returns import readmit
from zmqchat.store.cases import cases, topics
from zmqchat.store.cases.case_state import Author
from zmqchat.store.db.records import Returning
from zmqchat.store.db.transactions import open_database
from zmqchat.store.messages import customer_profile, files
from zmqchat.store.models import table_name, tables

THREADS = ("q1 n2 a5 g6 #tents", "a3 q4 #boots", "q7 a8 q9 open")
ZOE = Account(name="zoe", display_name="Zoe Quill", email="zoe@example.com")
REPLY = SavedReply(name="hello", texts={"en": "Hello"})


def call(db, function, *args, **options):
    with open_database(db.url, masking=Masking()) as transactions:
        return function(transactions, *args, **options)


def shown_topics(db):
    found = call(db, lambda transactions: topics.list_topics(transactions.database, "zoe"))
    return [(one.first_seq, bool(one.ended_at), len(one.labels), one.rating) for one in found]


def state(db):
    ((is_done, since),) = db.run("SELECT is_done, waiting_since FROM conversation")
    return "done" if is_done else since and (since - START_MS) // 60_000


def dump(db):
    names = set(map(table_name, tables())) - {"setting"}
    return {name: db.run(f"SELECT * FROM `{name}`") for name in names}


@pytest.mark.long
def test_a_history_arrives_once_and_as_the_dry_run_predicts(db):
    zoe, empty = history(*THREADS, account=ZOE), dump(db)
    predicted = run(db, zoe, replies=[REPLY], dry_run=True)
    assert dump(db) == empty

    report = run(db, zoe, replies=[REPLY])
    assert (
        report.added
        == predicted.added
        == ImportCounts(
            customers=1,
            topics=3,
            open=1,
            messages=7,
            notes=1,
            ratings=1,
            agents=1,
            labels=2,
            replies=1,
        )
    )
    assert (texts(db), state(db)) == ("q1 a5 a3 q4 q7 a8 q9", 9)
    assert shown_topics(db) == [(1, True, 1, "good"), (3, True, 1, None), (5, False, 0, None)]
    assert column(db, "SELECT kind FROM case_entry ORDER BY id") == ["note", "done", "good", "done"]
    waits = db.run("SELECT ended_at - since, agent, reason FROM ended_wait ORDER BY id")
    assert waits == [(240_000, "ada", "answered"), (0, None, "closed"), (60_000, "ada", "answered")]
    assert db.run("SELECT desk_read_seq, customer_read_seq FROM conversation") == [(6, 7)]

    stored = dump(db)
    assert stored["event"] == stored["notification"] == []
    again = run(db, zoe, replies=[REPLY])
    assert (again.added, again.known_messages) == (ImportCounts(), 7)
    assert dump(db) == stored


def test_a_case_follows_its_source(db):
    run(db, history("q1 open"))
    run(db, history("q1 a2 g3 #tents"))
    assert (state(db), shown_topics(db)) == ("done", [(1, True, 1, "good")])
    run(db, history("q1 a2 g3 #tents open"))
    assert (state(db), shown_topics(db)) == (None, [(1, False, 1, "good")])
    run(db, history("q1 a2 g3 #tents"))
    assert (state(db), shown_topics(db)) == ("done", [(1, True, 1, "good")])


def test_continued_threads_are_not_mixed(db):
    run(db, history("q1 open", "q2 open"))
    assert state(db) == 1
    run(db, history("q1 a3 q5 a7", "q2 a4 q6 open"))
    assert (texts(db), state(db)) == ("q1 q2 a3 q5 a7 a4 q6", 6)
    assert [one[:2] for one in shown_topics(db)] == [(1, True), (2, True), (3, True), (6, False)]


@pytest.mark.parametrize("later", [["q1"], ["q1", "q3 q5"], ["q3 a4 q5"]], ids=str)
def test_older_history_is_reported_instead_of_appended(db, later):
    run(db, history("q3 q5"))
    report = run(db, history(*later, "q9"))
    assert (texts(db), counts(report.skipped)) == ("q3 q5 q9", {"newer_messages": 1})


def test_another_source_does_not_repeat_the_newest_message(db, monkeypatch):
    run(db, history("q1 q2"))
    monkeypatch.setattr(Scripted, "identity", "other")
    for _ in range(2):
        report = run(db, history("q1 q2 a2 q3"))
        assert (texts(db), counts(report.skipped)) == ("q1 q2 a2 q3", {"newer_messages": 2})


def test_what_was_changed_here_stays(db):
    run(db, history("q1 #tents open"), replies=[REPLY])
    call(db, cases.add_note, "zoe", Author("bo", "Bo"), "I will call her", None)
    call(db, replies.save, "hello", {})
    db.run("DELETE FROM topic_label")
    db.run("DELETE FROM label")
    for _ in range(2):
        assert run(db, history("q1 #tents"), replies=[REPLY]).added == ImportCounts()
    assert state(db) == 1
    run(db, history("q1 a2"))
    assert (texts(db), state(db)) == ("q1 a2", None)


def test_a_change_during_the_import_is_not_overwritten(db):
    run(db, history("q1 open"))

    def add_note():
        call(db, cases.add_note, "zoe", Author("bo", "Bo"), "mine", None)

    report = run(db, history("q1 n2 q3 open"), history("q4", name="max"), add_note)
    assert (texts(db), report.added.messages, report.done) == ("q1 q3 q4", 2, 2)
    assert column(db, "SELECT entries FROM conversation WHERE customer = 'zoe'") == [2]


def test_a_customer_who_writes_during_the_import_keeps_waiting(db):
    async def write():
        async with opened(db) as store:
            await store_draft(store, draft("zoe", "live"))

    report = run(db, history("q1 a2"), history("q3", name="max"), lambda: asyncio.run(write()))
    assert len(texts(db).split()) + counts(report.skipped).get("newer_messages", 0) == 4
    waiting = "waiting_since > 0 AND NOT is_done AND imported_seq < last_seq"
    assert column(db, f"SELECT customer FROM conversation WHERE {waiting}") == ["zoe"]


def test_marks_let_a_source_skip_what_is_stored(db):
    run(db, history("q1", marks=["1"]))
    assert run(db, history("q1", marks=["1"])).known_messages == 0
    assert run(db, history("q1", marks=["2"])).known_messages == 1


def test_thousands_of_messages_of_a_customer_arrive_together(db):
    seen = set()
    zoe = history(" ".join(f"q{minute} a{minute}" for minute in range(2500)))
    run(db, zoe, on_progress=lambda _: seen.update(column(db, "SELECT COUNT(*) FROM message")))
    assert seen == {0, 5000}


@pytest.mark.long
def test_the_tokens_of_a_history_may_exceed_the_size_of_a_statement(db):
    zoe, rng = history(" ".join(f"q{minute}" for minute in range(300))), random.Random(1)
    text = "".join(rng.choices("бвгджзклмн", k=2000))
    for message in zoe.messages:
        message.msg = text
    run(db, zoe)
    ((count, size),) = db.run("SELECT COUNT(*), SUM(LENGTH(tokens)) FROM search_text")
    assert count == 300
    assert size > 2**24


def test_a_long_history_continues_after_every_transaction(db, monkeypatch):
    def read(name):
        own = f"(SELECT id FROM conversation WHERE customer = '{name}') ORDER BY id"
        queries = (
            "seq, msg FROM message WHERE conversation_id",
            "seq, kind, create_time, given_to FROM case_entry WHERE conversation_id",
            "first_seq, started_at, ended_at FROM topic WHERE conversation_id",
            "since, ended_at, reason FROM ended_wait WHERE conversation_id",
            "is_done, waiting_since, desk_read_seq, entries, labels FROM conversation WHERE id",
        )
        return [db.run(f"SELECT {query} = {own}") for query in queries]

    def stop_after_a_commit(_):
        if db.run("SELECT COUNT(*) FROM import_key") != stored:
            raise KeyboardInterrupt

    run(db, history(*THREADS, name="max"))
    monkeypatch.setattr(builder, "PART_ROWS", 0.1)
    monkeypatch.setattr(staging, "MEMORY_BYTES", 1000)
    for stops in itertools.count():  # noqa: B007 - checked below
        stored = db.run("SELECT COUNT(*) FROM import_key")
        with contextlib.suppress(KeyboardInterrupt):
            run(db, history(*THREADS), on_progress=stop_after_a_commit)
            break
    assert stops > 7
    assert read("zoe") == read("max")
    assert len(db.run("SELECT id FROM topic_label")) == 4


def test_bad_input_leaves_nothing_of_its_conversation(db, monkeypatch):
    monkeypatch.setattr(builder, "PART_ROWS", 1)
    bad = history("q2 a3 q4", name="max", place="contact 7")
    bad.messages[2].seq = 1
    with pytest.raises(BadImport, match="contact 7: message q4 has seq 1; expected more than 2"):
        run(db, history("q1"), bad)
    assert (texts(db), state(db)) == ("q1", "done")


def test_a_full_disk_ends_the_import(db):
    if db.url.startswith("sqlite"):
        with pytest.raises(BadImport, match="disk is nearly full"):
            run(db, history("q1"), config={"limits": {"free_disk_bytes": 2**60}})
    assert not texts(db)


def test_many_messages_with_the_same_time_get_distinct_ids(db):
    run(db, *(history("q1 a1", name=f"c{number}") for number in range(300)))
    assert column(db, "SELECT COUNT(*) FROM message JOIN search_text ON message = id") == [600]


def test_texts_and_times_are_checked(db):
    zoe = history("q1 q2 q3 q4 q4 n5", details={"visit": {"address": "javascript:1"}})
    zoe.messages[0].msg = zoe.entries[0].msg = "card 4111 1111 1111 1111 \ud800"
    zoe.messages[1].msg = "ü" * MAX_MESSAGE_BYTES
    zoe.messages[2].msg = " "
    zoe.messages[3].create_time = at(10**8)
    zoe.messages[3].reply_to = 3
    config = {"masking": {"card_numbers": True}, "retention": {"conversations_days": 30}}
    report = run(db, zoe, config=config)
    assert counts(report.skipped) == {"empty": 1, "invalid": 2}
    assert counts(report.warnings) == {"shortened": 1, "time_changed": 1, "retention": 3}
    assert not places(db, "4111 1111", "javascript")
    assert column(db, "SELECT reply_to FROM message") == [None] * 3


def test_files_pass_the_checks_of_an_upload(db):
    content = {"a.txt": b"tent\n" * 60_000, "b.exe": b"MZ\0\1", "c.txt": b"x" * 600_000}
    zoe = history("q1 q2 q3 q4")
    for message, name in zip(zoe.messages, [*content, "d.txt"], strict=True):
        message.file = File(id=name, name=name)
    config = {"limits": {"file_bytes": 400_000, "free_disk_bytes": 0}}

    def stop_in_a_file(_):
        if db.run("SELECT id FROM file_chunk"):
            raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        run(db, zoe, files=content, config=config, on_progress=stop_in_a_file)
    assert not texts(db)
    report = run(db, zoe, files=content, config=config)
    assert counts(report.skipped) == {"file_refused": 2, "file_unavailable": 1}
    assert texts(db) == "q1 q2\n[b.exe] q3\n[c.txt] q4\n[d.txt]"
    (key,) = column(db, "SELECT `key` FROM file")
    assert call(db, lambda one: files.read_whole(one.database, "zoe", key)) == content["a.txt"]


@pytest.mark.parametrize("keeps_names", [True, False])
def test_an_erased_customer_never_returns(db, keeps_names):
    run(db, history("q1 n2"), keeps_names=keeps_names)
    (name,) = column(db, "SELECT customer FROM conversation")
    erase(db, name)
    report = run(db, history("q1 n2 q3", account=ZOE), keeps_names=keeps_names)
    assert (texts(db), counts(report.skipped)) == ("", {"erased": 1})
    assert not places(db, name, "zoe")
    assert not db.run("SELECT id FROM import_key")


def test_a_returned_site_user_does_not_get_her_erased_history(db):
    def write_again(transactions):
        with transactions.write() as now_ms:
            name_hash = transactions.erased_names.hash_name("shop:42")
            returning = Returning("Zoé", now_ms + 1)
            assert readmit(transactions.database, now_ms, "shop:42", name_hash, returning)

    call(db, accounts.add_user, "shop:42", role=Role.CUSTOMER, password=None)
    erase(db, "shop:42")
    call(db, write_again)
    report = run(db, history("q1", name="shop:42"), keeps_names=True)
    assert (texts(db), counts(report.skipped)) == ("", {"erased": 1})


def test_an_erasure_before_or_during_the_first_import_counts(db):
    call(db, customer_profile.update, "visitor", {"proven": CustomerAttributes("Zoe@example.com")})
    call(db, customer_profile.update, "max", {"email": "max@example.com"})
    erase(db, "visitor")
    histories = history("q1", account=ZOE), history("q2", name="max"), history("q3", name="kim")
    run(db, *histories, lambda: erase(db, "max"))
    assert texts(db) == "q3"


def test_erasing_a_visitor_does_not_block_the_address_that_they_typed(db):
    call(db, customer_profile.update, "visitor", {"email": ZOE.email})
    erase(db, "visitor")
    assert run(db, history("q1", account=ZOE)).added.messages == 1
    erase(db, "zoe")
    assert counts(run(db, history("q1", name="other", account=ZOE)).skipped) == {"erased": 1}


def test_an_erased_customer_does_not_return_under_another_id(db):
    run(db, history("q1", marks=["1"]), history("q2", name="max", marks=["2"]))
    erase(db, "zoe")
    report = run(db, history("q2", "q1 q3", name="max", marks=["1", "2", "3"]))
    assert (texts(db), counts(report.skipped)) == ("q2", {"erased": 1})


def test_an_erased_agent_stays_anonymous(db):
    agents = [Account(name="ada", display_name="Ada Lovelace")]
    run(db, history("q1 a2"), agents=agents)
    run(db, history("q1 a2 a3 n4"), lambda: erase(db, "ada"), agents=agents)
    run(db, history("q1 a2 a3 n4 a5"), agents=agents)
    assert texts(db) == "q1 a2 a3 a5"
    assert not places(db, "Lovelace")
    assert len(set(column(db, "SELECT author FROM message WHERE seq > 1")) - {"ada"}) == 1


@pytest.mark.long
def test_purged_history_never_returns(db):
    zoe = history(*THREADS[:2], account=ZOE)
    run(db, zoe)
    for table in ("user", "customer_details"):  # an import counts as a visit
        db.run(f"UPDATE {table} SET changed_at = 1")
    call(db, purge, DATA, days=1)
    assert not places(db, "Quill", "zoe@")
    purged = dump(db)
    run(db, zoe)
    assert dump(db) == purged
    run(db, history(*THREADS))
    assert (texts(db), state(db)) == ("q7 a8 q9", 9)


@pytest.mark.parametrize("role", [Role.CUSTOMER, Role.AGENT])
def test_a_namesake_who_signs_in_does_not_get_the_history(db, role):
    call(db, accounts.add_user, "zoe", role=role, password=None)
    call(db, accounts.create_link, "zoe")
    assert counts(run(db, history("q1")).warnings) == {"renamed": 1}
    run(db, history("q1 q2"))
    ((name, display_name),) = db.run(
        "SELECT customer, display_name FROM conversation JOIN user ON name = customer"
    )
    assert (name[:2], display_name, texts(db)) == ("v-", "zoe", "q1 q2")


def test_agents_are_matched_by_address_and_get_no_rights(db):
    call(db, accounts.add_user, "Ada", role=Role.ADMIN, password=None, email="one@example.com")
    agents = [
        Account(name="ada", role="admin", email="other@example.com"),
        Account(name="boss", email="ONE@example.com"),
        Account(name="shop:7"),
    ]
    run(db, history("q1 a2"), agents=agents)
    users = db.run("SELECT name, role, disabled_at > 0 FROM user ORDER BY id")
    assert users == [("Ada", "admin", None), ("ada-2", "agent", 1), ("shop-7", "agent", 1)]


def test_one_address_has_one_customer_and_is_unproven(db):
    address = ChannelAddress(channel="help", address="zoe@example.com", verified=True)
    histories = [
        history(f"q{n}", name=str(n), address=address, channel_kind="email") for n in (1, 2)
    ]
    run(db, *histories, keeps_names=False)
    assert (texts(db), state(db)) == ("q1 q2", "done")
    assert column(db, "SELECT is_verified FROM channel_address") == [0]


def test_a_gap_that_retention_leaves_in_overlapping_threads_stays(db):
    recent = (call(db, lambda one: one.now_ms()) - START_MS) // 60_000 - 9
    threads = (f"q1 a{recent}", "q2 a3")
    run(db, history(*threads))
    call(db, purge, DATA, days=1)
    run(db, history(*threads, f"q{recent + 1} open"))
    assert (column(db, "SELECT seq FROM message ORDER BY seq"), state(db)) == ([2, 5], recent + 1)
    assert [one[:2] for one in shown_topics(db)] == [(1, True), (5, False)]


@pytest.mark.parametrize(
    ("name", "mode", "is_same"),
    [("zoe", None, False), ("zoe", "open", True), ("shop:42", None, True)],
)
def test_a_namesake_may_be_signed_in_by_a_used_link(db, name, mode, is_same):
    call(db, accounts.save_customer, name, "Zoe")
    call(db, accounts.redeem_link, call(db, accounts.create_link, name))
    run(db, history("q1", name=name), config=mode and {"auth": {"mode": mode}})
    assert (column(db, "SELECT customer FROM conversation") == [name]) == is_same
