"""The tutorial's table, in SQLite and on a database server."""

import asyncio
import contextlib
import sqlite3
from zoneinfo import ZoneInfo

import pytest

from tests.features.importing.sources.mbox.mailbox import count
from tests.store.stores import TempSqlite
from tests.support.accounts import ANONYMOUS, ask, data_of
from tests.support.cluster_processes import ClusterProcesses
from tests.support.template_database import copy_template
from zmqchat.config import Config
from zmqchat.features.importing.format.errors import BadImport
from zmqchat.features.importing.format.report import ImportReport
from zmqchat.features.importing.loading.load import load
from zmqchat.features.importing.sources.tutorial.source import TutorialSource
from zmqchat.features.importing.sources.tutorial.times import read_time_ms
from zmqchat.store.db.transactions import open_database

AT, AT_MS = "2019-05-03 15:04:05", 1_556_867_045_000  # in Shanghai
DESK = "super_admin"


@pytest.fixture
def target(tmp_path):
    database = TempSqlite(tmp_path)
    copy_template(database.path)
    return database


def add_rows(folder, *rows, columns="ID, sender, receiver, msg, create_time"):
    path = folder / "atp #1.db"
    with contextlib.closing(sqlite3.connect(path)) as connection, connection:
        connection.execute(f"CREATE TABLE IF NOT EXISTS chat_msg ({columns})")
        connection.execute("CREATE VIEW IF NOT EXISTS a_view AS SELECT * FROM chat_msg")
        for row in rows:
            connection.execute(f"INSERT INTO chat_msg VALUES ({','.join('?' * len(row))})", row)
    return f"sqlite:///{path}"


def run_import(target, url, **options):
    source = TutorialSource(url, **{"time_zone": "Asia/Shanghai"} | options)
    with open_database(target.url) as transactions:
        return load(transactions, Config(nodes=[], database=target.url), source)


def read(target):
    return target.run("SELECT author, msg, create_time FROM message ORDER BY conversation_id, seq")


@pytest.mark.parametrize(
    "text",
    [
        AT,
        "2019-05-03T07:04:05.000Z",
        "2019/5/3 下午3:04:05",
        "2019-5-3 15:4:5",
        "5/3/2019, 3:04:05 PM",
        "5/3/2019, 3:04:05\u202fPM",
        "1556867045",
        str(AT_MS),
    ],
)
def test_spellings_of_a_time(text):
    assert read_time_ms(text, ZoneInfo("Asia/Shanghai"), AT_MS) == AT_MS


@pytest.mark.parametrize(
    "text", ["", "0000-00-00 00:00:00", "0001-01-01", "9999-12-31", "5/3/2019"]
)
def test_impossible_times(text):
    assert read_time_ms(text, ZoneInfo("Asia/Shanghai"), AT_MS) is None


@pytest.mark.parametrize(
    "text", ["03/04/2019, 3:04:05 PM", "3/4/2019, 3:04:05 pm", "3/4/2019, 15:04:05"]
)
def test_the_order_of_day_and_month_is_not_guessed(text):
    assert read_time_ms(text, ZoneInfo("Asia/Shanghai"), AT_MS) is None


def test_order_topics_bad_rows_and_a_second_run(target, tmp_path):
    url = add_rows(
        tmp_path,
        (10, DESK, "ann", "Monday", "2019-05-03 15:00:00"),  # a slow clock
        (9, "ann ", DESK, "Tent?", AT),
        (11, "ann", DESK, b"Thanks \xff", None),
        (12, "ann", DESK, "Stove?", "2019-06-01 10:00:00"),
        (13, "ann", "tom", "Private", AT),
        (14, DESK, DESK, "Test", AT),
        (15, DESK, None, "To nobody", AT),
        (16, "ann", DESK, None, AT),
        (17, "tom", DESK, "When?", "soon"),
        (18, "x" * 65, DESK, "Long name", AT),
    )
    report = run_import(target, url)
    assert [row[1] for row in read(target)] == [
        "Tent?",
        "Monday",
        "Thanks �",
        "Stove?",
        "Long name",
    ]
    assert (report.added.topics, report.added.open, report.added.agents) == (3, 0, 0)
    assert count(report.skipped) == {"no_customer": 3, "empty": 1, "invalid": 1}
    assert report.skipped["no_customer"].examples == ["id 13", "id 14", "id 15"]
    assert report.skipped["invalid"].examples[0].startswith("id 17: its customer has no valid")
    assert count(report.warnings) == {"time_changed": 1, "renamed": 1}
    add_rows(tmp_path, (19, DESK, "ann", "Sold out", "2019-06-01 09:59:00"))
    assert run_import(target, url).added.messages == 1
    assert run_import(target, url, time_zone="UTC").added.messages == 0


@pytest.mark.parametrize("ids", [("0a", "fb", "3c"), (-5, 9, 2), (None,) * 3])
def test_without_rising_ids_the_time_decides(target, tmp_path, ids):
    rows = zip(ids, ("b", "a", "a"), (AT_MS + 1, AT_MS, AT_MS), strict=True)
    columns = f"{'id' if ids[0] else 'other'}, msg, create_time, sender, receiver"
    url = add_rows(tmp_path, *((*row, "ann", DESK) for row in rows), columns=columns)
    for _ in range(2):
        run_import(target, url)
        assert [row[1] for row in read(target)] == ["a", "a", "b"]


def test_errors_name_their_cause(target, tmp_path):
    url = add_rows(tmp_path, columns="sender, msg")
    (tmp_path / "dump.sql").write_text("CREATE TABLE chat_msg (id INT);")
    for source, options, error in [
        (url, {}, "chat_msg: no column receiver, create_time; found sender, msg"),
        (url, {"table": "a_view"}, "no table a_view; found chat_msg"),
        (url, {"table": "a`b"}, "expected a table name"),
        (url, {"time_zone": "Peking"}, "unknown time zone"),
        (f"sqlite:///{tmp_path}/dump.sql", {}, "dump.sql: .*load an SQL dump"),
        (f"sqlite:///{tmp_path}/none.db", {}, "none.db: .*unable to open"),
        ("atp", {}, "expected the database as"),
    ]:
        with pytest.raises(BadImport, match=error):
            run_import(target, source, **options)
    assert not (tmp_path / "none.db").exists()


def make_server_table(
    server, id_type="BIGINT", time_type="DATETIME", at=AT, collation="utf8mb4_general_ci"
):
    url = server.fresh()
    with server.connection(url.rpartition("/")[2]) as connection, connection.cursor() as cursor:
        cursor.execute("SET NAMES utf8mb4, time_zone = '+08:00'")
        cursor.execute(
            f"CREATE TABLE chat_msg (id {id_type} PRIMARY KEY, sender VARCHAR(255),"
            f" receiver VARCHAR(255), msg TEXT, create_time {time_type}) COLLATE {collation}"
        )
        rows = [(9, "小A", DESK, "你好", at), (2**60, DESK, "小a", "*您好*", at)]
        cursor.executemany("INSERT INTO chat_msg VALUES (%s, %s, %s, %s, %s)", rows)
        connection.commit()
    return url


@pytest.mark.parametrize(
    ("types", "customers"),
    [
        (("VARCHAR(32)", "VARCHAR(32)", AT, "utf8_general_ci"), 1),
        (("BIGINT", "TIMESTAMP(3)", AT, "gbk_chinese_ci"), 1),
        (("BIGINT UNSIGNED", "BIGINT", AT_MS, "utf8mb4_bin"), 2),
    ],
)
def test_column_types_of_a_server(server, target, types, customers):
    assert run_import(target, make_server_table(server, *types)).added.customers == customers
    assert read(target) == [("小A", "你好", AT_MS), (DESK, "*您好*", AT_MS)]


def test_errors_of_a_server_and_an_interruption(server, target):
    url = make_server_table(server)
    for source, options, error in [
        (url, {"table": "other"}, "other' doesn't exist"),
        (url, {"password": "hunter2"}, "Access denied"),
        (url.replace("@", ":hunter2@"), {}, "set ZMQCHAT_IMPORT_PASSWORD"),
    ]:
        with pytest.raises(BadImport, match=error) as raised:
            run_import(target, source, **options)
        assert "hunter2" not in str(raised.value)
    with contextlib.closing(TutorialSource(url)) as source, pytest.raises(ZeroDivisionError):
        source.scan(ImportReport(), lambda done, _: 1 / done)


@pytest.mark.cluster
def test_clients_of_the_original_get_their_history(server, target, tmp_path):
    with ClusterProcesses(tmp_path, nodes=1, database=target.url, auth={"mode": "open"}) as cluster:
        run_import(target, make_server_table(server))

        def get(path):
            return data_of(asyncio.run(ask(f"{cluster.urls[0]}/test/mq/chatMsg/{path}", ANONYMOUS)))

        assert get("getUserList") == ["小A"]
        fields = ("sender", "receiver", "msg", "createTime")
        assert [tuple(map(one.get, fields)) for one in get("getHistoryChat/%E5%B0%8FA")] == [
            ("小A", DESK, "你好", "2019-05-03T07:04:05.000Z"),
            (DESK, "小A", "*您好*", "2019-05-03T07:04:05.000Z"),
        ]
