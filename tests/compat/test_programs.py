"""Programs that were written for the last release work with nodes of this version."""

from __future__ import annotations

import asyncio
import os
import sys
from pathlib import Path

import pytest

from tests.support.accounts import PASSWORD
from tests.support.processes import ROOT
from tests.web.auth.test_rights import world

PROGRAM = Path(__file__).with_name("program.py")


@pytest.mark.parametrize("client", ["released", "new"])
async def test_a_program_for_the_released_client(
    tmp_path: Path, last_release: Path, client: str
) -> None:
    """With the client that it was written for, and with that of this version."""
    source = last_release if client == "released" else ROOT
    async with world(tmp_path) as here:
        program = await asyncio.create_subprocess_exec(
            *(sys.executable, str(PROGRAM), here.url, PASSWORD),
            env={**os.environ, "PYTHONPATH": str(source)},
            stderr=asyncio.subprocess.PIPE,
        )
        _, errors = await program.communicate()
        assert program.returncode == 0, errors.decode()
