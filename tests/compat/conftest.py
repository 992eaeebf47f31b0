"""Fixtures of the compatibility tests."""

from pathlib import Path

import pytest

from tests.compat.write_stores import restore_bucket
from tests.support.releases import LAST, unpack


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
    unpack(folder)
    return folder
