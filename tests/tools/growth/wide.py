"""Adds what grows apart from the number of conversations: one's history, the library, the log."""

import contextlib
import csv
import io
import random
import sqlite3
import time
from collections.abc import Iterator
from pathlib import Path

from tests.tools.bench.texts import texts
from tests.tools.growth.history import ADMIN, DAY_MS, LABELS
from zmqchat.store.db.ids import EPOCH_MS

BOT = "robo"
_HOUR_MS = 3_600_000
_STEP_MS = 60_000
_MESSAGES_PER_TOPIC = 5


@contextlib.contextmanager
def _writing(path: Path) -> Iterator[sqlite3.Connection]:
    with contextlib.closing(sqlite3.connect(path)) as database, database:
        yield database


def _insert(database: sqlite3.Connection, table: str, **values: object) -> int | None:
    marks = ", ".join("?" * len(values))
    statement = f"INSERT INTO {table} ({', '.join(values)}) VALUES ({marks})"
    return database.execute(statement, [*values.values()]).lastrowid


def add_regulars(path: Path, customers: int, topics: int) -> None:
    """Add chats with this many closed topics each. Together they have one per hour until now."""
    began = time.time_ns() // 1_000_000 - (customers * topics + 1) * _HOUR_MS
    with _writing(path) as database:
        for number in range(customers):
            _add_regular(database, f"shop:{number}", topics, began + number * topics * _HOUR_MS)


def _add_regular(database: sqlite3.Connection, customer: str, topics: int, began: int) -> None:
    last_seq, ended = topics * _MESSAGES_PER_TOPIC, began + topics * _HOUR_MS
    own = _insert(
        database,
        "conversation",
        customer=customer,
        last_seq=last_seq,
        customer_read_seq=last_seq,
        desk_read_seq=last_seq,
        updated_at=ended,
        case_version=ended,
        is_done=1,
        is_topic_ended=1,
        assignee=ADMIN,
        team="orders",
        entries=2 * topics,
    )
    _insert(database, "search_mark", conversation=own, seq=last_seq)
    for number in range(topics):
        _add_topic(database, own, customer, number, began + number * _HOUR_MS)


def _add_topic(
    database: sqlite3.Connection, own: int | None, customer: str, number: int, began: int
) -> None:
    """Two questions are answered. The topic is closed after a third, and then rated."""
    first_seq = number * _MESSAGES_PER_TOPIC + 1
    for step in range(_MESSAGES_PER_TOPIC):
        at, asks = began + step * _STEP_MS, step % 2 == 0
        _insert(
            database,
            "message",
            id=((at - EPOCH_MS) << 22) + 8192,
            conversation_id=own,
            seq=first_seq + step,
            author=customer if asks else ADMIN,
            client_id=f"{at:032x}",
            kind="text",
            audience=0,
            sender=customer if asks else "super_admin",
            receiver="super_admin" if asks else customer,
            agent=None if asks else ADMIN,
            msg="Where is it?" if asks else "On its way.",
            create_time=at,
        )
        if asks:
            is_last = step == _MESSAGES_PER_TOPIC - 1
            _insert(
                database,
                "ended_wait",
                conversation_id=own,
                site="shop",
                since=at,
                ended_at=at + _STEP_MS,
                agent=None if is_last else ADMIN,
                reason="closed" if is_last else "answered",
                team="orders",
            )
    ended = began + _MESSAGES_PER_TOPIC * _STEP_MS
    last_seq = first_seq + _MESSAGES_PER_TOPIC - 1
    entry = {"conversation_id": own, "agent": "", "msg": "", "seq": last_seq}
    closing = _insert(database, "case_entry", kind="done", author=ADMIN, create_time=ended, **entry)
    _insert(database, "case_entry", kind="good", author=customer, create_time=ended + 1, **entry)
    topic = _insert(
        database,
        "topic",
        conversation_id=own,
        first_seq=first_seq,
        started_at=began,
        ended_at=ended,
        entry_id=closing,
        team="orders",
    )
    _insert(database, "topic_label", topic_id=topic, label_id=1 + number % len(LABELS))


def add_detours(path: Path) -> None:
    """Let each topic's last question be read late, and let every other one be snoozed first."""
    with _writing(path) as database:
        database.execute(
            "INSERT INTO wait_mark (conversation_id, kind, since, at, start)"
            " SELECT conversation_id, 'arrival', since, since, since - 1000 FROM ended_wait"
            " WHERE reason = 'closed'"
        )
        database.execute(
            "UPDATE ended_wait SET reason = 'snoozed', ended_at = ended_at - 1000"
            " WHERE reason = 'closed' AND id % 2"
        )


def add_bot(path: Path) -> None:
    """Let a bot give the regulars' answers, except the second one of every third topic."""
    is_bots = "conversation_id IN (SELECT id FROM conversation WHERE customer LIKE 'shop:%')"
    with _writing(path) as database:
        account = {"role": "agent", "is_bot": 1, "password_version": 0, "display_name": "Robo"}
        _insert(database, "user", name=BOT, changed_at=0, created_at=0, **account)
        database.execute(
            f"UPDATE message SET author = ?, agent = ? WHERE {is_bots} AND author = ?"
            f" AND seq % {3 * _MESSAGES_PER_TOPIC} != 4",
            [BOT, BOT, ADMIN],
        )


def assign_waiting(path: Path, agent: str) -> list[str]:
    """Give the whole queue to an agent of the team "orders", and return its customers."""
    with _writing(path) as database:
        rows = database.execute(
            "UPDATE conversation SET assignee = ?, team = 'orders' WHERE waiting_since IS NOT NULL"
            " RETURNING customer",
            [agent],
        )
        return [customer for (customer,) in rows]


def add_audit_entries(path: Path, count: int) -> None:
    """Add sign-ins, of which every tenth has failed."""
    first = time.time_ns() // 1_000_000 - 1000 * DAY_MS
    kinds = [("sign_in_failed", "wrong password"), *[("sign_in", None)] * 9]
    with _writing(path) as database:
        database.executemany(
            "INSERT INTO audit (at, node, actor, action, detail) VALUES (?, 'n1', 'ben', ?, ?)",
            ((first + number, *kinds[number % len(kinds)]) for number in range(count)),
        )


def write_articles(count: int) -> bytes:
    """Return a file for `/api/replies/import`, with the articles ``reply0`` and so on."""
    lines, chance, file = list(texts(1000)), random.Random(0), io.StringIO()
    rows = csv.writer(file)
    rows.writerow(["name", "title", "text", "public"])
    for number in range(count):
        text = "\n\n".join(chance.sample(lines, 4))
        rows.writerow([f"reply{number}", f"Question {number}", text, "yes"])
    return file.getvalue().encode()
