"""Fixtures that run the store tests on SQLite and on a database server."""

from collections.abc import Callable
from pathlib import Path

import pytest

from tests.store.stores import ReusedMysql, TempDatabase, TempMysql, TempSqlite
from tests.support.databases import Server
from tests.support.template_database import copy_template


@pytest.fixture(scope="session", params=["server", "sqlite"])
def make_db(request: pytest.FixtureRequest) -> Callable[[Path], TempDatabase]:
    """A factory of empty databases of each kind; the server runs for the whole session."""
    if request.param == "sqlite":
        return TempSqlite
    server = request.getfixturevalue("server")
    return lambda _: TempMysql(server)


@pytest.fixture
def unmigrated_db(make_db: Callable[[Path], TempDatabase], tmp_path: Path) -> TempDatabase:
    """A database of each kind without tables."""
    return make_db(tmp_path)


@pytest.fixture(scope="session")
def reused_mysql(server: Server) -> ReusedMysql:
    return ReusedMysql(server)


@pytest.fixture
def db(
    make_db: Callable[[Path], TempDatabase], tmp_path: Path, request: pytest.FixtureRequest
) -> TempDatabase:
    """A migrated database of each kind without data."""
    if make_db is TempSqlite:
        file = TempSqlite(tmp_path)
        copy_template(file.path)
        return file
    reused: ReusedMysql = request.getfixturevalue("reused_mysql")
    return reused.emptied()
