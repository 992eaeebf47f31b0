"""Skips the tests where no virtual machine can run."""

import pytest

from tests.system.server.machine import missing_requirement


@pytest.fixture(scope="package", autouse=True)
def _require_qemu() -> None:
    if missing := missing_requirement():
        pytest.skip(missing)
