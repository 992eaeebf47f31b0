"""Statements that share a request: the round trips, failures at each statement, and proxies."""

import contextlib
import itertools
import random
import types

import peewee
import pytest
from msgspec.structs import replace

from tests.store.sql_relay import Change, SqlRelay
from tests.store.stores import TempMysql, change_rules, draft, opened, send, store_draft
from zmqchat.cli.diagnosis import checks
from zmqchat.config import Routing, TeamConfig
from zmqchat.errors import ErrorCode, Refused, StoreUnavailable
from zmqchat.protocol.customer_profile import CustomerAttributes
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Close, Take
from zmqchat.store.cases.case_state import Author
from zmqchat.store.db.dialects import dialect_from_url, mysql_requests
from zmqchat.store.db.records import Stored
from zmqchat.store.messages import customer_profile, edits
from zmqchat.store.writer.routing import Router

ANNA = Author("anna", "Anna")


@pytest.fixture
def db(reused_mysql):
    return reused_mysql.emptied()


@pytest.fixture
def relay(server):
    with SqlRelay(server.port) as running:
        yield running


def through(relay, db, options=""):
    return opened(types.SimpleNamespace(url=relay.reroute(db.url) + options))


async def count_requests(relay, work):
    """Count from BEGIN on, since a connection may have to be opened first."""
    relay.requests.clear()
    await work
    return len(list(itertools.dropwhile(lambda one: "BEGIN" not in one, relay.requests)))


async def test_round_trips_of_what_a_person_waits_for(relay, db):
    async with through(relay, db) as store:
        steps = {
            "first message": lambda: store_draft(store, draft("u1", "Hello", client_id="a")),
            "take": lambda: store.write(cases.act, "u1", Take(ANNA)),
            "answer": lambda: store_draft(store, draft("u1", "Hi", client_id="b", agent="anna")),
            "question": lambda: store_draft(store, draft("u1", "A tent?", client_id="c")),
            "note": lambda: store.write(cases.add_note, "u1", ANNA, "Sold out", "d"),
            "edit": lambda: store.write(edits.change, "u1", 2, "anna", "Hi!"),
            "done": lambda: store.write(cases.act, "u1", Close(ANNA)),
        }
        counts = {name: await count_requests(relay, step()) for name, step in steps.items()}
    assert counts == {
        "first message": 4,
        "take": 9,
        "answer": 2,
        "question": 2,
        "note": 11,
        "edit": 8,
        "done": 16,
    }


async def test_bots_cost_a_message_no_round_trip(relay, db):
    question = draft("u1", "A tent?")
    answer = replace(draft("u1", "Yes.", agent="faq"), assigns_case=False, by_bot=True)
    async with through(relay, db) as store:
        change_rules(store, bots_answer_until_ms=2**62, keep_done_on_thanks=True)
        await store_draft(store, question)
        for message in (
            replace(answer, seen_seq=1, reply_to=1),
            question,
            replace(answer, reply_to=1),
            replace(answer, seen_seq=3, client_id="a"),
            replace(question, wants_person=True),
            answer,
            draft("u1", "Hi", agent="anna"),
        ):
            assert await count_requests(relay, store_draft(store, message)) == 2, message


async def test_field_rules_cost_a_message_no_round_trip(relay, db):
    async def count(store, name):
        signed = {"proven": CustomerAttributes(fields={"Plan": "Pro"})}
        first = await count_requests(relay, store_draft(store, draft(name, "Hello")))
        await store.write(customer_profile.update, name, signed)
        answer = replace(draft(name, "Hi", agent="bot"), assigns_case=False, by_bot=True)
        await store_draft(store, answer)
        second = await count_requests(relay, store_draft(store, draft(name, "A tent?")))
        await store.write(cases.act, name, Close(ANNA))
        return first, second, await count_requests(relay, store_draft(store, draft(name, "Pegs?")))

    async with through(relay, db) as store:
        without_rules = await count(store, "u1")
        teams = [TeamConfig("pro", "Pro", fields=["Plan = Pro"])]
        change_rules(store, router=Router(teams, Routing()))
        assert await count(store, "u2") == without_rules
    assert db.run("SELECT customer FROM conversation WHERE team = 'pro'")[0][0] == "u2"


@pytest.mark.parametrize(
    ("has_own_ids", "options", "finding"),
    [
        (False, "", "the statements of a write share requests"),
        (True, "", "since a proxy answers instead of MariaDB or MySQL itself"),
        (False, "?multi_statements=false", "since the address has multi_statements=false"),
    ],
)
async def test_only_the_server_itself_gets_shared_requests(
    relay, db, has_own_ids, options, finding
):
    relay.has_own_ids = has_own_ids
    async with through(relay, db, options) as store:
        await store_draft(store, draft("u1", "Hello"))
        await store.write(cases.add_note, "u1", ANNA, "Sold out", None)
    assert any(len(one) > 1 for one in relay.requests) == finding.endswith("share requests")
    assert db.run("SELECT last_seq, entries FROM conversation") == [(1, 1)]
    url = relay.reroute(db.url) + options
    database = dialect_from_url(url).database(for_writing=False)
    with database.connection_context():
        assert checks._check_requests(database, url).text.endswith(finding)


@pytest.mark.parametrize("refused", ["question", "option"])
async def test_a_server_that_refuses_the_probe_gets_single_statements(relay, db, refused):
    relay.refuses_options = refused == "option"
    if refused == "question":
        relay.change = lambda sent: Change(["SELECT ?"]) if "version_comment" in sent[0] else None
    async with through(relay, db) as store:
        await store_draft(store, draft("u1", "Hello"))
    assert {len(one) for one in relay.requests} == {1}


async def test_only_a_nodes_writing_connections_accept_several_statements(db):
    async with opened(db) as store:
        with pytest.raises(StoreUnavailable, match="SQL syntax"):
            await store.read(lambda database: database.execute_sql("DO 0; DO 1"))
    command = dialect_from_url(db.url).database(for_writing=True)
    with command.connection_context(), pytest.raises(peewee.ProgrammingError):
        command.execute_sql("DO 0; DO 1")


@pytest.fixture
def shared(db):
    database = dialect_from_url(db.url).database(for_writing=True, shares_requests=True)
    with database.connection_context():
        yield database


INSERT = "INSERT INTO setting (`key`, value) VALUES (%s, %s)"
STORED = "SELECT `key` FROM setting WHERE `key` LIKE 'test %' ORDER BY `key`"


def test_a_deferred_error_fails_the_transaction_even_if_it_is_caught(shared, db):
    def write():
        with shared.atomic():
            for key in ("test a", "test a", "test b"):
                shared.defer_sql(INSERT, (key, ""))
            with contextlib.suppress(peewee.IntegrityError):
                shared.execute_sql(INSERT, ("test c", ""))

    with pytest.raises(peewee.IntegrityError):
        write()
    assert db.run(STORED) == []
    with shared.atomic():
        shared.defer_sql(INSERT, ("test d", ""))
        with pytest.raises(peewee.IntegrityError):  # its own error leaves the transaction open
            shared.execute_sql(INSERT, ("test d", ""))
    assert db.run(STORED) == [("test d",)]


async def test_a_request_has_at_most_one_large_statement(relay, db):
    text = "é" * (mysql_requests.MAX_DEFERRED_BYTES // 2)
    database = dialect_from_url(relay.reroute(db.url)).database(
        for_writing=True, shares_requests=True
    )
    with database.connection_context(), database.atomic():
        lengths = [database.defer_sql("SELECT CHAR_LENGTH(%s)", (text,)) for _ in range(3)]
        database.execute_sql("SELECT %s", (text,))
        assert [list(rows) for rows in lengths] == [[(len(text),)]] * 3
    assert max(sum(text in one for one in request) for request in relay.requests) == 1


@pytest.mark.parametrize("mode", ["", "NO_BACKSLASH_ESCAPES,ANSI_QUOTES"])
async def test_texts_stay_text(db, mode):
    texts = ["it's'); DO 0; -- ", "a\\'; DO 0; #", "100%s %(x)s [a] \\", '/* "; é 😀', "\\%_\\"]
    ((usual,),) = db.run("SELECT @@GLOBAL.sql_mode")
    db.run(f"SET GLOBAL sql_mode = '{mode}'")
    try:
        async with opened(db) as store:
            for text in texts:
                await store_draft(store, draft("u1", text, client_id=text))
                assert (await store_draft(store, draft("u1", text, client_id=text))).duplicate
                await store.write(cases.add_note, "u1", ANNA, text, text)
    finally:
        db.run(f"SET GLOBAL sql_mode = '{usual}'")
    expected = [(text, text) for text in texts]
    assert db.run("SELECT msg, client_id FROM message ORDER BY seq") == expected
    assert db.run("SELECT msg, client_id FROM case_entry ORDER BY id") == expected


# The server undoes the whole transaction for a deadlock, and only the statement for other errors.
FAIL = """CREATE PROCEDURE fail(code INT) BEGIN
    IF code = 1213 THEN ROLLBACK; END IF;
    SIGNAL SQLSTATE 'HY000' SET MYSQL_ERRNO = code, MESSAGE_TEXT = 'planted';
END"""
REPLACEMENTS = {
    "deadlock": "CALL fail(1213)",
    "lock timeout": "CALL fail(1205)",
    "full disk": "CALL fail(1114)",
    "rejection": "CALL fail(1644)",
    "killed query": "KILL QUERY CONNECTION_ID()",
    "killed connection": "KILL CONNECTION_ID()",
}
FAULTS = (*REPLACEMENTS, "early end", "lost response")


class Fault:
    """Hits one statement of the next transaction, counted from BEGIN."""

    def __init__(self, kind, position):
        self.kind, self.has_hit = kind, False
        self._remaining, self._has_begun = position, False

    def __call__(self, statements):
        self._has_begun |= "BEGIN" in statements
        if self.has_hit or not self._has_begun:
            return None
        index, self._remaining = self._remaining, self._remaining - len(statements)
        if self._remaining >= 0:
            return None
        self.has_hit = True
        before, after = statements[:index], statements[index + 1 :]
        if self.kind == "lost response":
            return Change(statements[: index + 1], loses_response=True)
        if self.kind == "early end":
            return Change(before) if before else None
        return Change([*before, REPLACEMENTS[self.kind], *after])


@pytest.fixture(scope="module")
def failing_db(server):
    db = TempMysql(server)
    db.run(FAIL)
    return db


@pytest.mark.parametrize("kind", FAULTS)
async def test_a_message_is_stored_whole_and_once_or_not_at_all(relay, failing_db, kind):
    db, rng = failing_db, random.Random(kind)
    async with through(relay, db) as store:
        for position in itertools.count():
            name = f"{kind} {position}"
            await store_draft(store, draft(name, "Hello"))
            # An answer also ends a wait. Others may share its batch, in new conversations too.
            drafts = [draft(name, "Hi", client_id="a", agent="anna")]
            drafts += [draft(f"{name} {n}", "Hey", client_id="a") for n in range(rng.randrange(3))]
            relay.change = fault = Fault(kind, position)
            outcomes = [await one for one in [send(store, one) for one in drafts]]
            relay.change = lambda _: None
            for one, outcome in zip(drafts, outcomes, strict=True):
                is_stored = isinstance(outcome, Stored)
                assert is_stored or (kind, outcome.code) == ("rejection", ErrorCode.NOT_STORED)
                rows = db.run(
                    "SELECT last_seq, waiting_since IS NULL,"
                    " (SELECT COUNT(*) FROM message WHERE conversation_id = c.id),"
                    " (SELECT COUNT(*) FROM ended_wait WHERE conversation_id = c.id)"
                    f" FROM conversation c WHERE customer = '{one.conversation}'"
                )
                unchanged, changed = [], [(1, 0, 1, 0)]
                if one.by_desk:
                    unchanged, changed = changed, [(2, 1, 2, 1)]
                assert rows == (changed if is_stored else unchanged), (position, one)
            if not fault.has_hit:
                break
    assert position >= 10


@pytest.mark.parametrize("kind", FAULTS)
async def test_a_note_is_stored_whole_and_once_or_not_at_all(relay, failing_db, kind):
    db = failing_db
    async with through(relay, db) as store:
        for position in itertools.count():
            name = f"note {kind} {position}"
            await store_draft(store, draft(name, "Hello"))
            relay.change, is_confirmed = (fault := Fault(kind, position)), False
            with contextlib.suppress(Refused, StoreUnavailable, peewee.DatabaseError):
                is_confirmed = bool(await store.write(cases.add_note, name, ANNA, "Sold out", "a"))
            relay.change = lambda _: None
            rows = db.run(
                "SELECT entries, (SELECT COUNT(*) FROM case_entry WHERE conversation_id = c.id)"
                f" FROM conversation c WHERE customer = '{name}'"
            )
            assert rows == [(1, 1)] or (rows == [(0, 0)] and not is_confirmed), position
            if not fault.has_hit:
                break
    assert is_confirmed
    assert position >= 10
