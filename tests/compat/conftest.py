"""Fixtures of the compatibility tests."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.compat.write_stores import restore_bucket
from tests.support.releases import LAST, RELEASES, unpack


@pytest.fixture(scope="module")
def stored_files(garage_server):
    """The section ``files``, with a bucket that has the stores' moved files."""
    with pytest.MonkeyPatch.context() as patch:
        for name, value in garage_server.variables.items():
            patch.setenv(name, value)
        yield restore_bucket(garage_server.another())


@pytest.fixture(scope="session")
def last_release(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The folder with the package of the last release."""
    folder = tmp_path_factory.mktemp(LAST)
    unpack(LAST, folder)
    return folder


@pytest.fixture(
    scope="session",
    params=[*(pytest.param(older, marks=pytest.mark.long) for older in RELEASES[1:-1]), LAST],
)
def each_release(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The folder of each release that had a client library and a REST API."""
    folder = tmp_path_factory.mktemp(request.param)
    unpack(request.param, folder)
    return folder
