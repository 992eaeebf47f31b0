"""Clients that are generated from a node's document make the manual's requests."""

import asyncio
import json
import os
import shutil
import subprocess
import time
from pathlib import Path

import pytest

from tests.support.accounts import ask
from tests.support.processes import ROOT
from tests.support.scoped_tokens import scoped
from tests.web.world import vouched, world
from zmqchat.features.installed import ROUTES

pytestmark = pytest.mark.long

HERE = Path(__file__).parent
PYTHON_TOOLS = ROOT / ".venv/generated_clients/bin"
NODE_MODULES = ROOT / ".venv/javascript/node_modules"
MESSAGES = ["Where is my order?", "It arrives on Friday.", "Your invoice"]


def run(folder, command):
    path = f"{PYTHON_TOOLS}:{NODE_MODULES / '.bin'}:{os.environ['PATH']}"
    result = subprocess.run(
        command.split(), cwd=folder, env={"PATH": path}, capture_output=True, text=True
    )
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


def build_python(folder):
    if not (PYTHON_TOOLS / "openapi-python-client").exists():
        pytest.skip("openapi-python-client is missing")
    options = "--path openapi.json --meta none --output-path zmqchat_api --fail-on-warning"
    run(folder, f"openapi-python-client generate {options}")
    assert len(list(folder.glob("zmqchat_api/api/default/[!_]*.py"))) == len(ROUTES.operations)
    shutil.copy(HERE / "back_end.py", folder)
    return "python back_end.py"


def build_typescript(folder):
    if not NODE_MODULES.is_dir():
        pytest.skip("TypeScript is missing")
    (folder / "node_modules").symlink_to(NODE_MODULES)
    run(folder, "openapi-typescript openapi.json --output api.d.ts")
    shutil.copy(HERE / "back-end.mts", folder)
    run(folder, "tsc --strict --skipLibCheck --module nodenext back-end.mts")
    return "node back-end.mjs"


@pytest.mark.parametrize("build", [build_python, build_typescript])
async def test_generated_client_makes_the_manuals_requests(tmp_path, build):
    async with world(tmp_path) as here:
        document = await ask(f"{here.url}/openapi.json")
        (tmp_path / "openapi.json").write_bytes(document.body)
        program = await asyncio.to_thread(build, tmp_path)
        scopes = ("read", "draft", "organise", "send", "erase", "admin")
        back_end = await scoped(here.node, "backend", *scopes)
        token = back_end.headers["Authorization"].removeprefix("Bearer ")
        jwt = vouched(exp=int(time.time()) + 300)["token"]
        output = await asyncio.to_thread(run, tmp_path, f"{program} {here.url} {token} {jwt}")
    results = json.loads(output)
    for file in (results.pop("transcript"), results.pop("export")):
        assert all(json.dumps(text) in file for text in MESSAGES)
    assert results == {
        "me": "backend",
        "fields": [{"Plan": "pro"}, {"Seats": "3"}],  # stored as text
        "fileType": "application/pdf",
        "download": list(b"%PDF-1.7\n\xff\x00"),
        "refusal": ["case_changed", "done"],
        "conversations": 1,
        "history": MESSAGES,
    }
