"""Programs that were written for a release work with nodes of this version."""

from __future__ import annotations

import asyncio
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from tests.support.accounts import PASSWORD
from tests.support.processes import PATIENCE_S, ROOT
from tests.support.releases import RELEASES, V0_6, unpack
from tests.web.world import world


@pytest.mark.parametrize("client", ["released", "new"])
@pytest.mark.parametrize("release", RELEASES[1:])
@pytest.mark.long
async def test_a_program_for_the_released_client(tmp_path: Path, release: str, client: str) -> None:
    """With the client that it was written for, and with that of this version."""
    source, script = ROOT, Path(__file__).with_name(f"program_{release}.py")
    if client == "released":
        unpack(release, source := tmp_path / release)
    async with world(tmp_path, {"messenger_urls": {"api": "http://127.0.0.1:1"}}) as here:
        program = await asyncio.create_subprocess_exec(
            *(sys.executable, str(script), here.url, PASSWORD),
            env={**os.environ, "PYTHONPATH": str(source)},
            stderr=asyncio.subprocess.PIPE,
        )
        _, errors = await program.communicate()
        assert program.returncode == 0, errors.decode()


def run_node_js(*argv) -> str:
    done = subprocess.run(("node", *argv), stdout=subprocess.PIPE, text=True, timeout=PATIENCE_S)
    assert done.returncode == 0
    return done.stdout


@pytest.mark.parametrize("clients", ["released released", "released new", "new new"])
@pytest.mark.long
async def test_a_program_for_the_released_javascript_client(tmp_path: Path, clients: str) -> None:
    """A guest visits twice. She keeps her chat and her unsent message if the site upgrades."""
    if shutil.which("node") is None or "experimental-websocket" not in run_node_js("--help"):
        pytest.skip("Node.js 20.10 or later is missing")
    package = "zmqchat/pages/client"
    unpack(V0_6, tmp_path / "released", package)
    shutil.copytree(ROOT / package, tmp_path / "new" / package)
    (tmp_path / "package.json").write_text('{"type": "module"}')
    script = Path(__file__).with_name(f"program_{V0_6}.mjs")
    async with world(tmp_path) as here:
        headers = json.dumps(here["anna"].headers | {"X-XSRF-Token": here["anna"].xsrf})
        for client in clients.split():
            module = tmp_path / client / package / "client.js"
            argv = (script, module, here.url, headers, tmp_path / "storage.json")
            await asyncio.to_thread(run_node_js, "--experimental-websocket", *argv)
