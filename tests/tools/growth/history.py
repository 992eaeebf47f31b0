"""Generates the SQLite store of a shop with teams, chats and e-mail, after any time in business.

A larger store has the same present and more of the past. The rows are written in the schema of
release 0.5 and then migrated, so a new migration needs no change here.
"""

import contextlib
import random
import shutil
import sqlite3
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any, NamedTuple

from tests.support.accounts import PASSWORD, cheap_hashes
from tests.tools.bench.texts import english, texts
from zmqchat.protocol.ngrams import tokenize
from zmqchat.store.accounts import passwords
from zmqchat.store.db import key_values, migrate
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.ids import EPOCH_MS

AGENTS = {"anna": "orders", "ben": "orders", "cleo": "advice", "dan": "repairs"}
ADMIN = "anna"
LABELS = ("delivery", "refund", "size", "recall")  # their ids start at 1; the last one is rare
REGULAR = "regular.buyer@post.example"  # has a thread in every 20 of the recent conversations
DAY_MS = 86_400_000

_LAST_MIGRATION_OF_0_5 = 55
_TEXTS = 20_000  # then they repeat
_NAMES = 4000
_REPLY_MS = 60_000


class _Story(NamedTuple):
    """One conversation. The customer writes the odd messages, and the agent the even ones."""

    n: int
    customer: str
    forename: str
    surname: str
    email: str
    is_mail: bool
    state: str
    staff: str
    staff_team: str
    messages: int
    label: int | None
    has_note: bool
    began: int
    ended: int


def settings(smtp_port: int) -> dict[str, Any]:
    """Return the keys of nodes.yaml that go with the store."""
    mailbox = {
        "id": "support",
        "address": "support@shop.example",
        "provider": "forwarding",
        "smtp_server": f"127.0.0.1:{smtp_port}",
        "smtp_security": "none",
        "team": "orders",
        "conversation_per": "thread",
    }
    site = {"name": "shop", "origins": ["https://shop.example"]}
    return {
        "auth": {"mode": "accounts", "sites": [site]},
        "teams": [{"id": team, "name": team.title()} for team in sorted(set(AGENTS.values()))],
        "routing": {"visibility": "teams", "default_team": "orders"},
        "mail": {"internal": True},
        "mailboxes": [mailbox],
        "read_log": {"enabled": True},
    }


def fill_history(path: Path, conversations: int, *, per_day: int = 183, recent: int = 600) -> None:
    """Create a store whose conversations end now. Half of the ``recent`` ones are waiting."""
    if path.exists():
        raise FileExistsError(f"{path}: expected the name of a new file")
    dialect = dialect_from_url(f"sqlite:///{path}")
    with tempfile.TemporaryDirectory() as folder:
        for script in migrate.SCRIPTS.glob("[0-9]*.py"):
            if int(script.name[:4]) <= _LAST_MIGRATION_OF_0_5:
                shutil.copy(script, folder)
        migrate.migrate(dialect, Path(folder))
    now_ms = time.time_ns() // 1_000_000
    stories = list(_invent(conversations, per_day, recent, now_ms))
    with contextlib.closing(sqlite3.connect(path)) as database:
        _Writer(database, now_ms).write(stories[::-1])
    migrate.migrate(dialect)


def _invent(count: int, per_day: int, recent: int, now_ms: int) -> Iterator[_Story]:
    """Yield conversations, the newest first."""
    chance = random.Random(0)
    names = english()[-_NAMES:]
    for age in range(count):
        # Squaring makes the first names of the list common.
        forename = names[int(chance.random() ** 2 * _NAMES)]
        surname = names[int(chance.random() ** 2 * _NAMES)]
        is_mail = chance.random() < 0.4
        state = "answered" if chance.random() < 0.03 else "done"
        label = chance.choice((None, 1, 2, 3))
        if age < recent and age % 2:
            state = "waiting"
        elif age < recent and age % 20 == 2:
            state = "snoozed"
        elif age < recent and age % 20 == 0:
            forename = "regular"
            surname = "buyer"
            is_mail = True
            label = len(LABELS)
        staff = chance.choice(list(AGENTS))
        key = chance.randbytes(8).hex()
        messages = 1 if state == "waiting" else chance.choice((2, 2, 4, 6))
        began = now_ms - 10 * _REPLY_MS - age * DAY_MS // per_day
        yield _Story(
            n=count - age,
            customer=f"v-email-{key}" if is_mail else f"v-{key}@shop",
            forename=forename,
            surname=surname,
            email=f"{forename}.{surname}@post.example",
            is_mail=is_mail,
            state=state,
            staff=staff,
            staff_team=AGENTS[staff],
            messages=messages,
            label=label,
            has_note=chance.random() < 0.2,
            began=began,
            ended=began + (messages - 1) * _REPLY_MS,
        )


class _Writer:
    """Derives each table from the stories with one statement."""

    def __init__(self, database: sqlite3.Connection, now_ms: int) -> None:
        self._database = database
        self._now_ms = now_ms

    def write(self, stories: list[_Story]) -> None:
        for pragma in ("journal_mode = OFF", "synchronous = OFF", "cache_size = -1000000"):
            self._database.execute(f"PRAGMA {pragma}")
        self._load(stories)
        self._add_customers()
        self._add_shop()
        self._add_conversations()
        self._add_messages()
        self._add_case_history()
        self._add_received_mail()
        self._add_sent_mail()
        self._add_logs()
        self._database.commit()
        self._database.execute("PRAGMA journal_mode = WAL")

    def _insert(self, table: str, source: str, **columns: object) -> None:
        """Add a row for each one of ``source``. The values are SQL."""
        values = ", ".join(map(str, columns.values()))
        self._database.execute(
            f"INSERT INTO {table} ({', '.join(columns)}) SELECT {values} FROM {source}"
        )

    def _create(self, table: str, columns: str, rows: list[Any]) -> None:
        self._database.execute(f"CREATE TEMP TABLE {table} ({columns})")
        values = ", ".join("?" for _ in columns.split(","))
        self._database.executemany(f"INSERT INTO {table} VALUES ({values})", rows)

    def _load(self, stories: list[_Story]) -> None:
        """Create ``story``, and ``line`` with a row for each message."""
        count = min(_TEXTS, 6 * len(stories))
        phrases = [(number, text, tokenize(text)) for number, text in enumerate(texts(count))]
        self._create("story", ", ".join(_Story._fields), stories)
        self._create("phrase", "number INTEGER PRIMARY KEY, text, tokens", phrases)
        self._create("turn", "seq", [(seq,) for seq in range(1, 7)])
        sent = f"began + (seq - 1) * {_REPLY_MS}"
        self._database.execute(
            f"CREATE TEMP VIEW line AS SELECT *, seq % 2 AS asks, {sent} AS sent,"
            f" (({sent} - {EPOCH_MS}) << 22) + 4096 + seq AS line_id"
            " FROM story CROSS JOIN turn ON seq <= messages"
            f" CROSS JOIN phrase ON number = (({len(stories)} - n) * 6 + seq - 1) % {count}"
        )

    def _add_customers(self) -> None:
        self._insert(
            "user",
            "story",
            id="n",
            name="customer",
            role="'customer'",
            display_name="forename || ' ' || surname",
            password_version=0,
            changed_at="began",
            created_at="began",
        )
        self._insert(
            "customer_details",
            "story",
            id="n",
            customer="customer",
            told="json_object('email', email)",
            changed_at="began",
        )
        for word in ("forename", "surname"):
            self._insert("user_word", "story", owner_id="n", word=word)
        for word in ("email", "surname || '@post.example'", "'post.example'", "'example'"):
            self._insert("user_word", "story WHERE is_mail", owner_id="n", word=word)
            self._insert("details_word", "story WHERE NOT is_mail", owner_id="n", word=word)

    def _add_shop(self) -> None:
        with cheap_hashes():
            password_hash = passwords.hash_password(PASSWORD)
        rows = [(name, name.title(), team, password_hash) for name, team in AGENTS.items()]
        self._create("colleague", "name, shown, team, hash", rows)
        self._insert(
            "user",
            "colleague",
            name="name",
            role=f"IIF(name = '{ADMIN}', 'admin', 'agent')",
            display_name="shown",
            password_hash="hash",
            password_version=1,
            changed_at=EPOCH_MS,
            created_at=EPOCH_MS,
        )
        self._insert("team_member", "colleague", team="team", agent="name", is_lead=0)
        self._create("tag", "name", [(name,) for name in LABELS])
        self._insert("label", "tag", name="name", folded_name="name", colour="rowid")
        values = dict.fromkeys(key_values.INDEX_PROGRESS_KEYS, self._now_ms)
        del values[key_values.FIELDS_BACKFILL]  # not a time
        values |= {"first_start_finished": 1, "waits_marked": 1}
        self._database.executemany(
            "REPLACE INTO setting (key, value) VALUES (?, ?)", values.items()
        )

    def _add_conversations(self) -> None:
        self._insert(
            "conversation",
            "story",
            id="n",
            customer="customer",
            last_seq="messages",
            customer_read_seq="messages",
            desk_read_seq="IIF(state = 'waiting', 0, messages)",
            updated_at="ended",
            case_version="ended",
            team="staff_team",
            is_done="state = 'done'",
            is_topic_ended="state = 'done'",
            waiting_since="IIF(state = 'waiting', began, NULL)",
            assignee="IIF(state = 'waiting', NULL, staff)",
            entries="has_note + (state = 'done')",
            labels="',' || label || ','",
            snoozed_at="IIF(state = 'snoozed', ended, NULL)",
            reminder="IIF(state = 'snoozed', '', NULL)",
            snoozed_until=f"IIF(state = 'snoozed', {self._now_ms + 20 * DAY_MS}, NULL)",
        )

    def _add_messages(self) -> None:
        self._insert(
            "message",
            "line",
            id="line_id",
            conversation_id="n",
            seq="seq",
            author="IIF(asks, customer, staff)",
            client_id="printf('%032x', line_id)",
            kind="'text'",
            audience=0,
            sender="IIF(asks, customer, 'super_admin')",
            receiver="IIF(asks, 'super_admin', customer)",
            agent="IIF(asks, NULL, staff)",
            msg="text",
            create_time="sent",
        )
        self._insert("search_text", "line", message="line_id", tokens="tokens")
        self._insert("search_mark", "story", conversation="n", seq="messages")

    def _add_case_history(self) -> None:
        entry = {"conversation_id": "n", "author": "staff", "agent": "staff"}
        self._insert(
            "case_entry",
            "story WHERE has_note",
            **entry,
            id="began * 1000",
            kind="'note'",
            msg="'Called warehouse'",
            create_time="began",
            seq=1,
        )
        for word in ("'called'", "'warehouse'"):
            self._insert("note_word", "story WHERE has_note", owner_id="began * 1000", word=word)
        closing = "ended * 1000 + messages"
        self._insert(
            "case_entry",
            "story WHERE state = 'done'",
            **entry,
            id=closing,
            kind="'done'",
            msg="''",
            create_time="ended",
            seq="messages",
        )
        self._insert(
            "topic",
            "story WHERE state = 'done' OR label",
            id="n",
            conversation_id="n",
            first_seq=1,
            started_at="began",
            ended_at="IIF(state = 'done', ended, NULL)",
            entry_id=f"IIF(state = 'done', {closing}, NULL)",
            team="staff_team",
        )
        self._insert("topic_label", "story WHERE label", topic_id="n", label_id="label")
        self._insert(
            "ended_wait",
            "line WHERE NOT asks",
            conversation_id="n",
            site="IIF(is_mail, '', 'shop')",
            since=f"sent - {_REPLY_MS}",
            ended_at="sent",
            agent="staff",
            reason="'answered'",
        )

    def _add_received_mail(self) -> None:
        subject = "'Order ' || (100000 + n)"
        self._insert(
            "channel_address",
            "story WHERE is_mail",
            channel="'mailbox-support'",
            address="email",
            customer="customer",
            is_verified=0,
            created_at="began",
            thread="printf('%032x', n)",
            subject=subject,
        )
        route = f"""json_object('channel', 'mailbox-support', 'to', email, 'subject', {subject},
            'references', json_array(line_id || '@post.example'), 'first_seq', 1,
            'question_seqs', json_array(seq))"""
        mails = "line WHERE is_mail AND asks"
        self._insert(
            "reply_route",
            mails,
            customer="customer",
            answer="''",
            seq="seq",
            route=route,
            at="sent",
        )
        envelope = f"""json_object('sender', json_object('address', email, 'name', forename),
            'fromCustomer', json('true'), 'to', json_array(), 'cc', json_array(),
            'subject', {subject}, 'kind', 'message', 'verified', NULL, 'sentTime', NULL,
            'problem', NULL, 'originalBytes', 100, 'foldedSeqs', json_array(),
            'logoHashes', json_array(), 'refusedFiles', json_array())"""
        self._insert(
            "incoming_mail",
            mails,
            key="printf('%032x', line_id)",
            key_hash="printf('%064x', line_id)",
            id_hash="printf('%032x', line_id)",
            mailbox="'support'",
            customer="customer",
            message_id="line_id",
            seq="seq",
            last_seq="seq",
            address="email",
            at="sent",
            envelope=envelope,
            body="text",
            folded="''",
            sender_hash="n",
            writer_hash="n",
            quota_bytes=4500,
        )
        original = "CAST('From: ' || address || char(13, 10, 13, 10) || body AS BLOB)"
        self._insert("mail_chunk", "incoming_mail", mail_id="id", number=0, data=original)
        self._insert("channel_key", "incoming_mail", key_hash="key_hash")

    def _add_sent_mail(self) -> None:
        answers = "line WHERE is_mail AND NOT asks"
        self._insert(
            "delivery_state",
            answers,
            conversation_id="n",
            message_id="line_id",
            channel="'email'",
            version=0,
            state="'sent'",
            attempts=1,
            at="sent",
        )
        self._insert(
            "sent_mail",
            answers,
            reply_key="printf('%024x', line_id)",
            conversation_id="n",
            mailbox="'support'",
            sender="'support@shop.example'",
            recipient="email",
            copies="'{}'",
            attempts="json_object(CAST(seq AS TEXT), 1)",
            is_reply=1,
            is_automatic=0,
            at="sent",
        )

    def _add_logs(self) -> None:
        self._insert(
            "read_log",
            f"story WHERE began > {self._now_ms - 80 * DAY_MS}",
            at="ended",
            agent="staff",
            kind="'opened'",
            conversation="customer",
        )
        self._insert(
            "audit",
            "story WHERE n % 10 = 0",
            at="began",
            node="'n1'",
            action="'sign_in'",
            actor="staff",
            subject="staff",
        )
