"""Fixtures of the compatibility tests."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.compat.releases import LAST, unpack
from tests.store.conftest import make_db

__all__ = ["last_release", "make_db"]


@pytest.fixture(scope="session")
def last_release(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The folder with the package of the last release."""
    folder = tmp_path_factory.mktemp(LAST)
    unpack(LAST, folder)
    return folder
