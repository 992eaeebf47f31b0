"""The template replaces migrations only where they would give the same result."""

import contextlib
import shutil
import sqlite3

import pytest
from playhouse.migrations import Runner

from tests.support.mail_parsers import OWN_PROCESSES
from tests.support.processes import ROOT
from tests.support.template_database import REAL_MIGRATIONS, copy_template
from zmqchat.store.db.dialects import dialect_from_url
from zmqchat.store.db.migrate import SCRIPTS, migrate

NAMES = sorted(file.stem for file in SCRIPTS.glob("0*.py"))


@pytest.fixture
def executed(tmp_path, monkeypatch):
    """The names of the scripts that really run, after the template was made."""
    copy_template(tmp_path / "template.db")
    names, up = [], Runner.up
    monkeypatch.setattr(Runner, "up", lambda runner, name: names.append(name) or up(runner, name))
    return names


def schema(path):
    with contextlib.closing(sqlite3.connect(path)) as database:
        return database.execute("SELECT name, sql FROM sqlite_master ORDER BY name").fetchall()


def test_an_empty_database_is_filled_from_the_template(tmp_path, executed):
    assert migrate(dialect_from_url(f"sqlite:///{tmp_path}/chat.db")) == NAMES
    assert executed == []
    assert schema(tmp_path / "chat.db") == schema(tmp_path / "template.db")


def test_an_old_database_is_really_migrated(tmp_path, executed):
    (scripts := tmp_path / "scripts").mkdir()
    shutil.copy(SCRIPTS / f"{NAMES[0]}.py", scripts)
    dialect = dialect_from_url(f"sqlite:///{tmp_path}/chat.db")
    assert migrate(dialect, scripts) == NAMES[:1]
    assert migrate(dialect) == NAMES[1:]
    assert executed == NAMES
    assert schema(tmp_path / "chat.db") == schema(tmp_path / "template.db")


@pytest.mark.parametrize("path", [*REAL_MIGRATIONS, OWN_PROCESSES])
def test_the_tests_that_share_nothing_have_not_moved(path):
    assert (ROOT / path).exists()
