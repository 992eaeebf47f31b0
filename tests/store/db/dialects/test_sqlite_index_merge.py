"""Deleted words leave SQLite's search index, whatever its segments are, and the others stay."""

import random

import pytest

from tests.support.template_database import copy_template
from zmqchat.store.db.dialects import sqlite_index_merge as merge
from zmqchat.store.db.dialects.sqlite import SqliteDialect


class Index:
    """Each row has words of its own. Their ends are stored whole, unlike a shared beginning."""

    def __init__(self, path, seed=0):
        copy_template(path)
        self.dialect, self.random = SqliteDialect(str(path)), random.Random(seed)
        self.database = self.connect()
        self.rows, self.deleted = {}, []

    def connect(self):
        database = self.dialect.database(for_writing=True)
        database.pragma("synchronous", "OFF")
        database.pragma("foreign_keys", "OFF")  # the rows have no messages
        return database

    def add(self, words=1):
        row = self.random.randrange(1, 2**60)
        self.rows[row] = [self.random.randbytes(10).hex() for _ in range(words)]
        self.run("INSERT INTO search_text VALUES (?, ?)", row, " ".join(["all", *self.rows[row]]))
        return row

    def delete(self, row):
        self.run("DELETE FROM search_text WHERE message = ?", row)
        self.deleted += self.rows.pop(row)

    def request(self):
        with self.database.atomic():
            merge.request(self.database)

    def finish(self):
        merge.finish(self.database, pause=lambda _: None)

    def run(self, sql, *values):
        return self.database.execute_sql(sql, values).fetchall()

    def find_stored(self, words):
        stored = b"".join(block for (block,) in self.run("SELECT block FROM search_index_data"))
        return [word for word in words if word[8:].encode() in stored]

    def check(self):
        self.run("INSERT INTO search_index (search_index) VALUES ('integrity-check')")
        found = self.run("SELECT rowid FROM search_index WHERE search_index MATCH 'all'")
        assert {row for (row,) in found} == set(self.rows)


@pytest.fixture
def index(tmp_path, monkeypatch, request):
    monkeypatch.setattr(merge, "STEP_PAGES", 1)
    index = Index(tmp_path / "chat.db", getattr(request, "param", 0))
    yield index
    index.database.close()


@pytest.mark.parametrize("index", range(5), indirect=True)
def test_words_leave_while_another_connection_writes_and_merges(index):
    other, due = index.connect(), []
    for _ in range(400):
        match index.random.choice(["add", "add", "delete", "request", "step", "step", "other"]):
            case "add":
                index.add(index.random.choice([1, 1, 30, 600]))
            case "delete" if index.rows:
                index.delete(index.random.choice(list(index.rows)))
            case "request" if index.random.random() < 0.2:
                index.request()
                due += index.deleted[-3:]
            case "step":
                merge.step(index.database)
            case "other":
                merge.step(other)
        if due and not merge.is_pending(index.database):
            assert index.find_stored(due) == []
            due = []
    other.close()
    index.request()
    index.finish()
    assert index.find_stored(index.deleted[::20]) == []
    index.check()


def test_a_step_is_bounded_and_a_request_during_a_merge_causes_another(index):
    first, second, _ = (index.add(1000) for _ in range(3))
    index.delete(first)
    index.request()
    for _ in range(3):
        merge.step(index.database)
    assert index.find_stored(index.deleted)
    index.delete(second)
    index.request()
    index.finish()
    assert index.find_stored(index.deleted) == []
    index.check()


def test_a_merge_of_few_segments_continues_behind_new_ones(index):
    index.add(3000)
    index.request()
    index.finish()  # moves the segment above the level of new ones
    index.request()
    merge.step(index.database)
    for _ in range(100):
        if len(index.rows) < 4:
            index.add()
        merge.step(index.database)
    assert not merge.is_pending(index.database)


def test_many_merges_add_no_levels(index):
    index.add(1000)
    for _ in range(10):
        index.delete(index.add())
        assert index.find_stored(index.deleted)
        index.request()
        index.finish()
        assert index.find_stored(index.deleted) == []
    ((record,),) = index.run("SELECT block FROM search_index_data WHERE id = 10")
    assert record[4] <= 4  # the number of levels
    index.check()


def test_words_leave_a_single_segment(index):
    row = index.add(1000)
    for _ in range(2):
        index.request()
        index.finish()
    index.add(5000)  # a larger segment moves the old one below the empty levels
    index.delete(row)
    index.run("INSERT INTO search_index (search_index) VALUES ('optimize')")  # 3.54 keeps them
    index.request()
    index.finish()
    assert index.find_stored(index.deleted) == []


def test_an_index_can_be_empty_before_and_after_a_merge(index):
    for _ in range(2):
        index.request()
        index.finish()
        assert index.find_stored(index.deleted) == []
        index.check()
        index.delete(index.add())
