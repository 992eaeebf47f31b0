"""Runs the manual's recipe that finds the conversations to export or erase."""

import asyncio
import os
import re
import shutil
import subprocess
from pathlib import Path
from urllib.parse import unquote

import pytest

from tests.features.email.intake.shop import open_shop
from tests.support.processes import PATIENCE_S

pytestmark = [
    pytest.mark.long,
    pytest.mark.skipif(not all(map(shutil.which, ("curl", "jq"))), reason="needs curl and jq"),
]

MANUAL = Path(__file__).parents[3] / "docs/developers/rest-api.md"
ZOE = "zoe@example.com"


def run_recipe(here):
    (script,) = re.findall(r"```sh\n(email=.*?)```", MANUAL.read_text(encoding="utf-8"), re.DOTALL)
    cookie = here["root"].headers["Cookie"]
    env = {"PATH": os.environ["PATH"], "chat": here.url, "auth": f"Cookie: {cookie}"}
    output = subprocess.check_output(["sh", "-c", script], env=env, text=True, timeout=PATIENCE_S)
    return {unquote(name): proof for proof, name in map(str.split, output.splitlines())}


@pytest.mark.parametrize("proof", ["proven", "unproven"])
async def test_an_address_that_a_visitor_only_typed_is_unproven(tmp_path, proof):
    async with open_shop(tmp_path) as shop:
        chat = await shop.chat(ZOE.title(), is_verified=proof == "proven")
        await shop.receive(From=ZOE)
        await shop.receive(From=f"{ZOE}.au")
        await shop.node.jobs.run("index messages")
        assert await asyncio.to_thread(run_recipe, shop.here) == {
            chat: proof,
            await shop.customer(ZOE): "proven",
            await shop.customer(f"{ZOE}.au"): "unproven",
        }
