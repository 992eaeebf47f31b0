"""Empties the ``tmp_path`` of each passed test, since CI keeps them in memory and they need 5 GB.

pytest's own retention policy removes the folder before some fixtures have stopped their nodes, and
then gives its name to another test.
"""

import shutil
from collections.abc import Generator

import pytest


class TmpFolders:
    """A pytest plugin. A failed test keeps its files."""

    def __init__(self) -> None:
        self._failed_before = 0

    def pytest_runtest_setup(self, item: pytest.Function) -> None:
        self._failed_before = item.session.testsfailed

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_teardown(self, item: pytest.Function) -> Generator[None]:
        folder = item.funcargs.get("tmp_path")
        yield  # raises if a fixture fails
        if folder is not None and item.session.testsfailed == self._failed_before:
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir(exist_ok=True)
