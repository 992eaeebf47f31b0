"""What remains after `zmqchat erase` and `zmqchat purge`, and what they report of it."""

import contextlib
import sqlite3
from pathlib import Path

import peewee

from tests.cli.runner import Run
from tests.support.template_database import copy_template
from zmqchat.cli.common import SUCCESS
from zmqchat.config.sections.data import Masking
from zmqchat.features.privacy.server_logs import empty_sqlite_log
from zmqchat.store.accounts import accounts
from zmqchat.store.db.dialects import sqlite_checkpoints
from zmqchat.store.db.transactions import open_database
from zmqchat.store.messages import customer_profile

NODES = "{database: 'sqlite:///chat.db', nodes: [{name: n1, http: '127.0.0.1:8001'}]}"


def has_copies():
    return any(b"Zoe Park" in file.read_bytes() for file in Path().glob("chat.db*"))


def test_same_address_in_another_profile_is_reported(run: Run) -> None:
    copy_template(Path("chat.db"))
    Path("nodes.yaml").write_text(NODES)
    with open_database("sqlite:///chat.db", masking=Masking()) as transactions:
        for name in ("u1", "u2"):
            accounts.save_customer(transactions, name, "Zoe")
            customer_profile.update(transactions, name, {"email": "zoe@example.com"})
    erased = run("erase", "--user", "u1", "--yes")
    assert erased.code == SUCCESS
    assert erased.out.splitlines() == [
        "erased u1: 1 customer profile, 1 account",
        "table customer_details: the name, address or number appears in 1 row of others",
        "these rows were not changed; no other data remains for u1",
    ]
    assert run("erase", "--user", "u2", "--yes").out.endswith("\nno data remains for u2\n")


def test_copies_that_a_reader_needs_are_reported_and_removed_later(run: Run, monkeypatch) -> None:
    monkeypatch.setattr(sqlite_checkpoints, "READER_WAIT_S", 0)
    copy_template(Path("chat.db"))
    Path("nodes.yaml").write_text(NODES)
    with open_database("sqlite:///chat.db", masking=Masking()) as transactions:
        accounts.save_customer(transactions, "u1", "Zoe Park")
    with contextlib.closing(sqlite3.connect("chat.db")) as backup:
        backup.execute("BEGIN")
        backup.execute("SELECT COUNT(*) FROM user").fetchall()
        erased = run("erase", "--user", "u1", "--yes")
        assert erased.code == SUCCESS
        (warning,) = erased.err
        assert "another program is reading" in warning
        assert has_copies()
        backup.rollback()  # it stays connected, like a node
        assert run("erase", "--user", "u1", "--verify").err == []
        assert not has_copies()


def test_purge_leaves_no_copies_and_a_failed_checkpoint_is_only_reported(run: Run) -> None:
    copy_template(Path("chat.db"))
    Path("nodes.yaml").write_text(NODES)
    with open_database("sqlite:///chat.db") as node:
        node.database.execute_sql(
            "INSERT INTO audit (at, action, actor, subject, address, node, detail)"
            " VALUES (1, 'export', 'root', '', '', '', 'Zoe Park')"
        )
        assert has_copies()
        read_only = peewee.SqliteDatabase("file:chat.db?mode=ro", uri=True)
        assert "may keep erased text" in empty_sqlite_log(read_only)
        purged = run("purge", "--older-than", "30d", "--yes")
        assert (purged.code, purged.err) == (SUCCESS, [])
        assert not has_copies()
