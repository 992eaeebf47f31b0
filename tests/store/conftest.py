"""Fixtures that run the store tests on SQLite and on a database server."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest

from tests.store.stores import Place, ServerPlace, SqlitePlace

# These files always run on a server too; the others only with --all.
SERVER_CORE = {"test_writes", "test_reads", "test_logins", "test_models"}


def pytest_itemcollected(item: pytest.Item) -> None:
    """Mark server tests outside `SERVER_CORE` as long."""
    params = item.callspec.params if hasattr(item, "callspec") else {}
    if params.get("make_place") == "server" and item.path.stem not in SERVER_CORE:
        item.add_marker(pytest.mark.long)


@pytest.fixture(scope="session", params=["server", "sqlite"])
def make_place(request: pytest.FixtureRequest) -> Callable[[Path], Place]:
    """A factory of empty databases of each kind; the server runs for the whole session."""
    if request.param == "sqlite":
        return SqlitePlace
    server = request.getfixturevalue("server")
    return lambda _: ServerPlace(server)


@pytest.fixture
def place(make_place: Callable[[Path], Place], tmp_path: Path) -> Place:
    """An empty database of each kind."""
    return make_place(tmp_path)
