"""Queries whose SQL is built only once."""

import pytest

from zmqchat.store.db import key_values
from zmqchat.store.db.prepared import PreparedQuery, insert_row, reading_once, update_row
from zmqchat.store.db.transactions import open_database
from zmqchat.store.models import ConversationTable, SettingTable, fetch_rows


def test_query_is_built_once_and_runs_with_new_arguments(db):
    builds = []

    @PreparedQuery
    def select_keys(limit, value):
        builds.append(limit)
        matches = SettingTable.key.startswith("x") & (SettingTable.value == value)
        query = SettingTable.select(SettingTable.key).where(matches | (SettingTable.key == value))
        return query.order_by(SettingTable.key).limit(limit)

    with open_database(db.url) as transactions, transactions.write():
        database = transactions.database
        for key, value in (("x1", "7"), ("x2", "7"), ("x3", "07"), ("x4", "it's 5%s?"), ("y", "7")):
            key_values.put(database, key, value)
        assert select_keys(database, 9, "7") == [("x1",), ("x2",)]
        assert select_keys(database, 1, "7") == [("x1",)]
        assert select_keys(database, 9, "y") == [("y",)]
        assert select_keys(database, 9, "it's 5%s?") == [("x4",)]
        assert select_keys(database, 9, 7) == [("x1",), ("x2",)]  # compared as text, unlike "07"
    assert len(builds) == 1


def test_rows_are_reused_only_within_a_block(db):
    with open_database(db.url) as transactions, transactions.write():
        database = transactions.database
        with reading_once():
            assert key_values.get(database, "x") is None
            key_values.put(database, "x", "1")
            key_values.put(database, "y", "2")
            assert key_values.get(database, "x") is None
            assert key_values.get(database, "y") == "2"
        assert key_values.get(database, "x") == "1"
        with reading_once():
            assert key_values.get(database, "x") == "1"


def test_rows_are_inserted_and_updated_with_columns_in_any_order(db):
    table = ConversationTable
    numbers = dict.fromkeys(("last_seq", "customer_read_seq", "desk_read_seq", "updated_at"), 0)
    with open_database(db.url) as transactions, transactions.write():
        database = transactions.database
        ann = insert_row(database, table, numbers | {"customer": "ann", "team": "sales"})
        bob = insert_row(database, table, numbers | {"team": None, "customer": "bob"})
        update_row(database, table, ann, {"team": None, "last_seq": 1})
        update_row(database, table, bob, {"team": "it's 5%s?", "last_seq": 2})
        query = table.select(table.customer, table.team, table.last_seq).order_by(table.id)
        assert fetch_rows(database, query) == [("ann", None, 1), ("bob", "it's 5%s?", 2)]


def test_unsupported_arguments_are_rejected(db):
    query = PreparedQuery(lambda is_all: SettingTable.select().limit(None if is_all else 1))
    with open_database(db.url) as transactions:
        with pytest.raises(TypeError, match="cannot depend"):
            query(transactions.database, 0)
        with pytest.raises(TypeError, match="only positional"):
            query(transactions.database, is_all=0)


def test_lists_of_any_length_share_few_statements(db):
    builds = []

    @PreparedQuery
    def select_keys(keys, value):
        builds.append(keys)
        query = SettingTable.select(SettingTable.key).order_by(SettingTable.key)
        return query.where(SettingTable.key.in_(keys), SettingTable.value == value)

    with open_database(db.url) as transactions, transactions.write():
        database, keys = transactions.database, [f"x{number}" for number in range(8)]
        for key in keys:
            key_values.put(database, key, "7")
        for count in range(9):
            assert select_keys(database, keys[:count], "7") == [(key,) for key in keys[:count]]
        assert select_keys(database, keys, "8") == []
    assert len(builds) == 4  # for 1, 2, 4 and 8 values
