"""Runs the developers' recipes, with the scopes that they name, while a customer waits."""

import ast
import asyncio
import json
import os
import re
import shutil
import subprocess
import time
from pathlib import Path

import pytest

from tests.features.email.mailboxes.shop import make_mail, open_shop
from tests.support.client import eventually
from tests.support.processes import PATIENCE_S
from tests.support.scoped_tokens import scoped
from tests.support.shop import Shop
from tests.web.world import vouched, world
from zmqchat.client import Client, Token

pytestmark = pytest.mark.long

MANUAL = Path(__file__).parents[3] / "docs/developers"
WAITING = "/api/conversations?list=waiting"
ZOE = "zoe@example.com"
# A part of each recipe, and of its output.
KEEP_WAITING = {
    "/api/me\n": '"role":"bot"',
    "/api/search": "[",
    "It has shipped": '"interim":true',
    '"Plan"': '"Plan":"pro"',
    "/entries": '"code":1',
    '"done"': '"error":"unread"',
    "invoice.pdf": '"kind":"file"',
    "getHistoryChat": "Where is my order?",
    "/transcript": "Where is my order?",
    "email=": '"conversations":1,"proven":[],"unproven":[]',
    "/export": "",
}


def read_blocks(page, language):
    """Return each block of code with the text before it."""
    text = (MANUAL / page).read_text(encoding="utf-8")
    return re.findall(rf"(.*?)```{language}\n(.*?)```", text, re.DOTALL)


@pytest.mark.skipif(not all(map(shutil.which, ("curl", "jq"))), reason="needs curl and jq")
async def test_only_the_answer_ends_a_wait_in_the_rest_guide(tmp_path):
    recipes = {code: text for text, code in read_blocks("rest-api.md", "sh") if "curl" in code}
    unused = set(recipes)
    (tmp_path / "invoice.pdf").write_bytes(b"%PDF-1.4\n%%EOF\n")
    headers = {}

    async def run(part):
        (code,) = (code for code in recipes if part in code)
        unused.discard(code)
        scope = ["send", *re.findall(r"the scope `(\w+)`", recipes[code])][-1]
        if scope not in headers:
            headers[scope] = (await scoped(here.node, scope, scope)).headers["Authorization"]
        (tmp_path / "backend.token").write_text(headers[scope].removeprefix("Bearer "))
        env = {
            "PATH": os.environ["PATH"],
            "chat": here.url,
            "auth": f"Authorization: {headers[scope]}",
            "jwt": vouched(exp=int(time.time()) + 300, email=ZOE, email_verified=True)["token"],
        }
        argv = ["sh", "-ec", code.replace("https://chat.example.com", here.url)]
        options = {"env": env, "cwd": tmp_path, "text": True, "timeout": PATIENCE_S}
        return await asyncio.to_thread(subprocess.check_output, argv, **options)

    async with world(tmp_path) as here:
        shop = Shop(here.node, here["root"])
        await run("/api/identity")
        preview = await shop.call(f"/api/customers/unused/erasure?email={ZOE}")
        assert preview["proven"] == ["shop:42"]
        (asked,) = await shop.call(WAITING)
        for part, expected in KEEP_WAITING.items():
            output = await run(part)
            assert expected in output, part
            assert "missing_scope" not in output
            (row,) = await shop.call(WAITING)
            assert row["case"]["waitingSince"] == asked["case"]["waitingSince"], part
            assert (row["case"]["assignee"], row["deskReadSeq"]) == (None, 0), part
        assert b"Where is my order?" in (tmp_path / "customer.jsonl").read_bytes()
        await run("It arrives on Friday")
        assert await shop.call(WAITING) == []
        assert '"status":"done"' in await run('"done"')
        await eventually(lambda: run('"confirm"'), lambda text: json.loads(text)["data"]["done"])
        assert await shop.call("/api/conversations") == []
    assert not unused


@pytest.mark.skipif(not shutil.which("curl"), reason="needs curl")
async def test_the_raw_mail_recipes_post_a_mail(tmp_path):
    request, script = (code for _, code in read_blocks("raw-mail.md", "sh"))
    token_file = tmp_path / "mail-token"

    async def run(code, token, mail):
        (tmp_path / "mail.eml").write_bytes(mail)
        token_file.write_text(f"Authorization: Bearer {token}\n")
        code = code.replace("https://chat.example.com", shop.url)
        argv = ["sh", "-c", code.replace("/etc/zmqchat/mail-token", str(token_file))]
        env = {"PATH": os.environ["PATH"], "TOKEN": token}
        options = {"env": env, "cwd": tmp_path, "capture_output": True, "timeout": PATIENCE_S}
        return await asyncio.to_thread(subprocess.run, argv, input=mail, **options)

    async with open_shop(tmp_path) as shop:
        await shop.change(address="support@shop.example", provider="forwarding")
        token = (await shop.post("/api/mailboxes/support/token"))["token"]
        first, second = make_mail("First"), make_mail("Second")
        assert (await run(script, "wrong", first)).returncode == 75
        assert (await run(script, token, second)).returncode == 0
        for mail, result in ((first, "stored"), (second, "duplicate")):
            assert json.loads((await run(request, token, mail)).stdout)["data"]["result"] == result


async def run_python(page, part, names):
    (code,) = (code for _, code in read_blocks(page, "python") if part in code)
    code = code.replace("http://127.0.0.1:8001", names["url"])
    if pending := eval(compile(code, page, "exec", ast.PyCF_ALLOW_TOP_LEVEL_AWAIT), names):
        await pending


async def test_only_answers_end_a_wait_in_the_python_recipes(tmp_path):
    async with world(tmp_path) as here:
        shop = Shop(here.node, here["root"], here.everybody)
        token = here["faq"].headers["Authorization"].removeprefix("Bearer ")
        names = {"url": here.url, "customer": "carl", "ship": asyncio.sleep, "order": 0}
        await run_python("client.md", "def acknowledge", names)
        listener = asyncio.create_task(names["acknowledge"](token))
        await shop.poll("/api/team", lambda team: any(one["here"] for one in team))
        await shop.call("/api/messages", {"msg": "Hello?"}, "carl")
        await shop.poll(WAITING, lambda rows: rows[0]["lastSeq"] == 2)
        listener.cancel()
        await asyncio.wait([listener])
        async with Client.connect(here.url, Token(token)) as bot:
            for page, part, is_answer in (
                ("client.md", "delay=", False),
                ("client.md", ".prepared(", False),
                ("bots.md", "buttons=", True),
                ("formatted-text.md", ".send(", True),
            ):
                await shop.call("/api/messages", {"msg": "Where is it?"}, "carl")
                await run_python(page, part, names | {"client": bot, "bot": bot})
                assert bool(await shop.call(WAITING)) != is_answer, page
