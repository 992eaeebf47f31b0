"""A restore over a damaged database repeats what it can prove, and names the rest."""

import asyncio
import contextlib
import os
import shutil
import sqlite3
from pathlib import Path

import pytest

from tests.cli.runner import NODES
from tests.store.damage import PAGE_BYTES, zero, zero_pages_with, zero_root
from tests.store.stores import TempMysql, TempSqlite, draft, opened, store_draft
from tests.support.databases import MysqlServer
from tests.support.template_database import copy_template
from zmqchat.cli.common import ERROR, SUCCESS, USAGE
from zmqchat.features.backup import backup, carryover, revocations, table_copy
from zmqchat.features.backup.gaps import CarryOverGap
from zmqchat.features.backup.server_restore import ServerRestore
from zmqchat.features.email.mailboxes import tokens as mailbox_tokens
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.scopes import Scope
from zmqchat.store.accounts import accounts, api_tokens, factors, report_tokens, teams
from zmqchat.store.channels import mail_links
from zmqchat.store.db.dialects import dialect_from_url, sqlite
from zmqchat.store.db.key_values import ERASE_KEY
from zmqchat.store.db.transactions import open_database
from zmqchat.store.messages import edits
from zmqchat.store.models.imports import ERASED_ADDRESS_ORIGIN
from zmqchat.store.notifications import alert_preferences

long = pytest.mark.long

KEPT = {
    "account": "kept disabled: 'bea'",
    "sign-ins": "kept revoked: the sign-ins of 'bea'",
    "link": "kept revoked: the one-time link of 'ann'",
    "scoped": "kept revoked: the token 'old' of 'ann'",
    "report": "kept revoked: the token 'old' for reports",
    "mailbox": "kept revoked: the token of the mailbox 'old'",
    "mail-links": "kept revoked: the e-mailed links of 'zoe'",
    "factors": "kept changed: the second factors of 'cem'",
    "team": "kept removed: 'cem' from the team 'legal'",
    "alerts": "kept unsubscribed: 'cem' from alert e-mails",
    "edit": "kept edited: message 1 in the conversation of 'zoe'",
}
ROWS = {
    "key": "SELECT 1 FROM channel_key WHERE key_hash = 'deleted mail'",
    "address": "SELECT 1 FROM import_key WHERE key_hash = 77",
    "draft": "SELECT 1 FROM letter WHERE state = 'sent'",
    "object": "SELECT 1 FROM file_object",
}
REQUIRED = ("erasure", "setting", "sign_out")
# The gaps that a damaged table causes, and the changes that are then not repeated.
OPTIONAL = {
    "audit": ("AUDIT_LOG", " ".join(KEPT)),
    "user": (
        "ACCOUNTS ONE_TIME_LINKS SCOPED_TOKENS FACTORS CONSENTS MAIL_LINKS",
        "account sign-ins link scoped factors alerts",
    ),
    "factor": ("FACTORS", "factors"),
    "team_member": ("MEMBERSHIPS", "team"),
    "alert_preference": ("CONSENTS", "alerts"),
    "channel_address": ("CONSENTS", ""),
    "notice_obstacle": ("CONSENTS", ""),
    "person_link": ("PERSON_LINKS", ""),
    "secret": ("SECRETS RECEIVERS", ""),
    "shop_setting": ("SECRETS RECEIVERS", ""),
    "conversation": ("EDITS", "edit"),
    "message": ("EDITS", "edit"),
    "message_edit": ("EDITS", "edit"),
    "scoped_token": ("SCOPED_TOKENS", "scoped"),
    "customer_details": ("MAIL_LINKS", "mail-links"),
    "channel_key": ("DELETED_MESSAGES", "key"),
    "incoming_mail": ("DELETED_MESSAGES", "key"),
    "messenger_message": ("DELETED_MESSAGES", "key"),
    "messenger_backlog": ("DELETED_MESSAGES", "key"),
    "import_key": ("ERASED_ADDRESSES", "address"),
    "letter": ("DRAFTS", "draft"),
    "cancelled_message": ("CANCELLATIONS", ""),
    "file_object": ("OBJECTS", "object"),
    "sqlite_sequence": ("USED_IDS", ""),
    "service_health": ("MONITORED_BACKUPS", ""),
}


def back_up_and_change(db, file):
    async def chat():
        async with opened(db) as store:
            for name in ("zoe", "erased"):
                await store_draft(store, draft(name, f"from {name}"))

    asyncio.run(chat())
    db.run("INSERT INTO letter VALUES (1, 'bea', 'c', '', '', NULL, 'draft', 'v', '{}', 1, 1)")
    with open_database(db.url) as store:
        for name in ("ann", "bea", "cem"):
            accounts.add_user(store, name, role=Role.AGENT, password=None)
        for name in ("ann", "cem"):
            accounts.create_link(store, name)
        for name in ("valid", "old"):
            token = api_tokens.create(store, api_tokens.NewApiToken(name, (Scope.READ,), "ann"))
            report_tokens.renew(store, name)
            mailbox_tokens.renew(store, name, "ann")
        teams.set_member(store, "legal", "cem")
        backup.save(db.url, file)
        teams.set_member(store, "legal", "cem", member=False)
        factors.add(store, factors.Factor("cem", factors.FactorKind.TOTP, "app"), "ended", "")
        alert_preferences.update(store, "cem", email=False)
        edits.change(store, "zoe", 1, "zoe", "edited")
        api_tokens.revoke(store, token)
        report_tokens.revoke(store, "old")
        mailbox_tokens.renew(store, "old", "ann")
        accounts.create_link(store, "ann")
        for name in ("max", "zoe"):
            mail_links.revoke_until(store, name, 5000)
        privacy.erase(store, DATA, "erased", desk="super_admin")
    db.run("UPDATE user SET disabled_at = 5, password_version = 9 WHERE name = 'bea'")
    db.run("INSERT INTO channel_key (key_hash) VALUES ('deleted mail')")
    db.run(f"INSERT INTO import_key VALUES (9, {ERASED_ADDRESS_ORIGIN}, 77, 1)")
    db.run("INSERT INTO file_object (name, bytes, created_at) VALUES ('later', 1, 1)")
    db.run("UPDATE letter SET state = 'sent', content = NULL")


@pytest.fixture(scope="module")
def changed_folder(tmp_path_factory):
    db = TempSqlite(folder := tmp_path_factory.mktemp("changed"))
    copy_template(db.path)
    back_up_and_change(db, folder / "saved")
    db.run("INSERT INTO sqlite_sequence VALUES ('label', 700)")
    return folder


@pytest.fixture
def chat(changed_folder, tmp_path):
    shutil.copytree(changed_folder, tmp_path, dirs_exist_ok=True)
    return TempSqlite(tmp_path)


def restore(run, db, options=("--yes",)):
    Path("nodes.yaml").write_text(f"{NODES}database: {db.url}\n")
    return run("restore", "saved", *options)


def assert_restored(run, db, gaps="", lost=""):
    result = restore(run, db)
    warnings, lost = "\n".join(result.err), set(lost.split())
    assert result.code == SUCCESS, warnings
    assert {gap.name for gap in CarryOverGap if gap.value in warnings} == set(gaps.split())
    assert (f"{dialect_from_url(db.url).location} was damaged" in warnings) == bool(gaps)
    assert ("audit log is damaged" in warnings) == (lost == set(KEPT))
    kept = {line for line in result.out.splitlines() if line.startswith("kept ")}
    assert kept == {KEPT[name] for name in KEPT.keys() - lost}
    assert {name for name, query in ROWS.items() if db.run(query)} == ROWS.keys() - lost
    assert db.run("SELECT msg FROM message") == [("from zoe" if "edit" in lost else "edited",)]
    assert db.run("SELECT sign_in FROM sign_out") == [("ended",)]
    if isinstance(db, TempSqlite):
        assert db.run("PRAGMA integrity_check") == [("ok",)]


def assert_refused(run, db, step):
    result = restore(run, db)
    assert result.code == ERROR
    text = "\n".join(result.err)
    assert f"{dialect_from_url(db.url).location} is damaged" in text
    assert all(part in text for part in ("no data was changed", step, "repeat by hand")), text


def assert_file_is_refused(run, db):
    before = db.path.read_bytes()
    assert_refused(run, db, f"move {db.path}")
    assert db.path.read_bytes()[100:] == before[100:]  # the header has the journal mode


def test_every_table_that_the_carry_over_reads_is_damaged_here(chat):
    tables = set()

    def record(action, table, *_):
        if action == sqlite3.SQLITE_READ:
            tables.add(table)
        return sqlite3.SQLITE_OK

    dialect = dialect_from_url(chat.url)
    database = dialect.database(for_writing=False)
    with database.connection_context():
        database.connection().set_authorizer(record)
        for kind in (*carryover._REQUIRED, *carryover._OPTIONAL):
            list(carryover.ReplacedDatabase(dialect, database).read_current(kind))
    assert tables == {*REQUIRED, *OPTIONAL}


@pytest.mark.parametrize(
    "table", [pytest.param(one, marks=() if one == "scoped_token" else long) for one in OPTIONAL]
)
def test_a_damaged_table_costs_only_its_own_part(run, chat, table):
    zero_root(chat.path, table)
    assert_restored(run, chat, *OPTIONAL[table])


@pytest.mark.parametrize("size", [PAGE_BYTES, pytest.param(2048, marks=long)])
@pytest.mark.parametrize("table", REQUIRED)
def test_unreadable_erasures_or_sign_outs_stop_the_restore(run, chat, table, size):
    zero_root(chat.path, table, size=size)
    assert_file_is_refused(run, chat)


@long
@pytest.mark.parametrize("table", REQUIRED)
def test_one_wrong_byte_loses_no_erasure_or_sign_out(run, chat, table):
    ((name_hash,),) = chat.run("SELECT name_hash FROM erasure")
    text = {"erasure": name_hash, "setting": ERASE_KEY, "sign_out": "ended"}[table]
    ((page,),) = chat.run(f"SELECT rootpage FROM sqlite_master WHERE name = '{table}'")
    zero(chat.path, chat.path.read_bytes().index(text.encode(), (page - 1) * PAGE_BYTES), 1)
    assert_file_is_refused(run, chat)


@long
@pytest.mark.parametrize("table", ["user", "scoped_token", "letter", "sqlite_sequence"])
def test_zeroed_rows_that_sqlite_does_not_report(run, chat, table):
    zero_root(chat.path, table, size=2048)
    assert_restored(run, chat, *OPTIONAL[table])


@long
@pytest.mark.parametrize("part", ["header", "schema", "end"])
def test_the_advice_for_an_unreadable_file_works(run, chat, part):
    if part == "end":
        os.truncate(chat.path, 3 * PAGE_BYTES)
    else:
        zero(chat.path, 0 if part == "header" else 100, 100)
    assert_file_is_refused(run, chat)
    chat.path.rename("moved")
    assert restore(run, chat).code == SUCCESS


@long
def test_other_tables_are_not_needed_but_the_operator_is_still_asked(run, chat):
    rows = chat.run("SELECT name, tbl_name FROM sqlite_master WHERE rootpage")
    needed = {*REQUIRED, *OPTIONAL}
    zero_root(chat.path, *(name for name, table in rows if table not in needed))
    assert restore(run, chat, options=()).code == USAGE
    assert_restored(run, chat)


@long
def test_damaged_indexes_lose_no_erasure_or_revocation(run, chat):
    rows = chat.run("SELECT name FROM sqlite_master WHERE type = 'index'")
    zero_root(chat.path, *(name for (name,) in rows))
    assert_restored(run, chat, "ACCOUNTS")  # the bots are listed by an index


@long
def test_a_damaged_setting_revokes_no_valid_token(run, chat):
    chat.run("UPDATE setting SET value = CAST(x'ff' AS TEXT) WHERE value LIKE '% valid'")
    assert_restored(run, chat, "SETTING_TOKENS RESTORE_HOLD", "report mailbox")


@long
def test_rows_before_between_and_after_damaged_pages_are_repeated(run, chat):
    chat.run(
        "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 2000)"
        " INSERT INTO channel_key (key_hash) SELECT printf('key-%060d', i) FROM n"
    )
    zero_root(chat.path, chat.run("PRAGMA index_list(channel_key)")[0][1])
    for number in (300, 1400):
        zero_pages_with(chat.path, b"key-%060d" % number)
    readable = set()
    with contextlib.closing(sqlite3.connect(chat.path)) as connection:
        for number in range(2010):
            with contextlib.suppress(sqlite3.DatabaseError):
                query = f"SELECT key_hash FROM channel_key WHERE id = {number}"
                readable.update(connection.execute(query))
    assert 1800 < len(readable) < 2000
    assert_restored(run, chat, "DELETED_MESSAGES")
    assert set(chat.run("SELECT key_hash FROM channel_key")) == readable


@long
def test_the_readable_part_of_the_audit_log_is_evidence(run, chat):
    chat.run("UPDATE audit SET detail = CAST(x'ff' AS TEXT) WHERE id = 1")
    assert_restored(run, chat, "MEMBERSHIPS SECRETS", "team")


@long
@pytest.mark.parametrize("step", ["reapply_erasures", "add_sign_outs"])
def test_a_busy_or_unreachable_database_is_not_damaged(run, db, tmp_path, monkeypatch, step):
    back_up_and_change(db, tmp_path / "saved")
    original = getattr(revocations, step)

    def interrupt_after(*arguments):
        result = original(*arguments)
        if isinstance(db, TempSqlite):
            other = stack.enter_context(contextlib.closing(sqlite3.connect(db.path)))
            other.execute("BEGIN EXCLUSIVE")
        else:
            db.cut_off()
        return result

    with monkeypatch.context() as patch, contextlib.ExitStack() as stack:
        patch.setattr(sqlite, "READ_TIMEOUT_S", 0)
        patch.setattr(revocations, step, interrupt_after)
        result = restore(run, db)
    assert result.code == ERROR
    assert result.err[-1].startswith(f"zmqchat: database {dialect_from_url(db.url).location}: ")
    assert_restored(run, db)


@long
def test_the_repeat_of_an_interrupted_restore_knows_the_gaps(run, server, tmp_path, monkeypatch):
    back_up_and_change(db := TempMysql(server), tmp_path / "saved")
    db.run("UPDATE customer_details SET edits = '{' WHERE customer = 'max'")
    db.run("UPDATE setting SET value = 'garbled' WHERE value LIKE '% valid'")
    with monkeypatch.context() as patch:
        patch.setattr(ServerRestore, "_may_fit", lambda _: False)
        patch.setattr(table_copy, "reserve_ids", lambda *_: db.cut_off())
        assert "is half restored" in restore(run, db).err[-1]
    assert_restored(run, db, "MAIL_LINKS SETTING_TOKENS", "report mailbox")


@long
def test_a_damaged_table_on_a_server_stops_the_restore(run, server_type, tmp_path, monkeypatch):
    (folder := tmp_path / "server").mkdir()
    with server_type(folder) as server:
        back_up_and_change(db := TempMysql(server), tmp_path / "saved")
        for table in ("audit", "erasure"):
            server.stop()
            file = folder / "data" / db.name / f"{table}.ibd"
            if server_type is MysqlServer:  # it would abort on a wrong checksum
                file.unlink()
            else:
                zero(file, 3 * 16384 + 100, 1000)  # the table's first page
            server.start()
            for fits in (True, False):
                monkeypatch.setattr(ServerRestore, "_may_fit", lambda _, fits=fits: fits)
                assert_refused(run, db, "drop the database")
                assert all(map(db.run, ROWS.values()))
        server.run(f"DROP DATABASE {db.name}")
        server.run(f"CREATE DATABASE {db.name}")
        assert restore(run, db).code == SUCCESS


def test_moving_the_database_away_also_works_without_a_configuration_file(run, chat, monkeypatch):
    monkeypatch.setenv("ZMQCHAT_DATABASE", chat.url)
    Path("nodes.yaml").unlink(missing_ok=True)
    chat.path.rename("damaged")
    result = run("restore", "saved")
    assert result.code == SUCCESS, result.err
    assert chat.run("SELECT 1 FROM message")
