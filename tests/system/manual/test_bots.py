"""Runs the two bots of docs/developers/bots.md on a scripted language model."""

import re
import shutil
import sys

import pytest

from tests.support.client import eventually, until
from tests.support.language_models.mock import MockModel
from tests.support.ports import free_ports
from tests.support.processes import ROOT, Process
from tests.support.scoped_tokens import scoped
from tests.support.shop import Shop
from tests.web.one_node import GENEROUS
from tests.web.world import world
from zmqchat.config import Webhook

pytestmark = pytest.mark.long

GUIDE = (ROOT / "docs/developers/bots.md").read_text(encoding="utf-8")
SECRET = "w" * 32


def read_program(name):
    return re.search(rf"Save this as `{name}`.*?```python\n(.*?)```", GUIDE, re.DOTALL)[1]


def reply(body):
    question = body["messages"][-1]["content"]
    return "HANDOVER" if question == "Hard" else f"About: {question}"


@pytest.mark.parametrize("program", ["socket_bot.py", "webhook_bot.py"])
async def test_a_bot_answers_once_and_hands_over(tmp_path, program):
    async def write(who, text):
        return (await shop.call("/api/messages", {"msg": text}, who))["message"]["conversation"]

    async def answers(customer):
        return [one["msg"] for one in await shop.history(customer) if one.get("automatic")]

    sources = {name: read_program(name) for name in ("model.py", program)}
    assert sum(source.count("\n") for source in sources.values()) < 80
    for name, source in sources.items():
        (tmp_path / name).write_text(source, encoding="utf-8")
    shutil.copy(ROOT / "docs/desk_api.py", tmp_path)
    (port,) = free_ports(1)
    (tmp_path / "webhook.secret").write_text(SECRET)
    options = {"secret_file": str(tmp_path / "webhook.secret"), "events": ["message", "edited"]}
    webhooks = [Webhook(url=f"http://127.0.0.1:{port}", internal=True, **options)]
    has_webhook = program == "webhook_bot.py"
    settings = {"limits": GENEROUS, "webhooks": webhooks if has_webhook else []}
    async with world(tmp_path, settings) as here:
        shop = Shop(here.node, here["root"], here.everybody)
        for name, is_public in (("Two days", True), ("SECRET50", False)):
            article = {"titles": {"en": name}, "texts": {"en": name}, "public": is_public}
            await shop.call("/api/replies", {"name": name.split()[0].lower(), **article})
        scopes = re.findall(r"--scope (\w+)", GUIDE)
        bot = await scoped(here.node, "hook", *scopes) if has_webhook else here["faq"]
        token = bot.headers["Authorization"].removeprefix("Bearer ")
        (tmp_path / "faq.token").write_text(token)
        argv = [sys.executable, program, *([str(port)] if has_webhook else [here.url, "faq.token"])]
        early = await write("ann", "Before the start")
        with MockModel(key="key") as model:
            model.reply = reply
            env = {"MODEL_URL": f"{model.url}/v1", "MODEL_NAME": "mock", "MODEL_KEY": "key"}
            env |= {"ZMQCHAT_URL": here.url, "ZMQCHAT_TOKEN": token, "WEBHOOK_SECRET": SECRET}
            with Process(tmp_path / "bot.log", argv, env=env, cwd=tmp_path) as process:
                await eventually(lambda: answers(early), ["About: Before the start"])
                assert "Two days" in model.prompts[0]
                assert "SECRET50" not in model.prompts[0]

                asked, answer = sorted(await shop.history(early), key=lambda one: one["seq"])
                assert (answer["formatted"], answer["generated"]) == (True, True)
                path = f"/api/conversations/{early}/messages/{asked['seq']}"
                await shop.call(path, {"act": "edit", "msg": "Something else"}, "ann")
                await eventually(lambda: answers(early), lambda texts: len(texts) == 2)
                assert "About: I have edited my message. Answer it again." in await answers(early)

                model.hang()
                await write("carl", "Hi")
                await until("the model is asked", lambda: model.hanging, lambda: process.output)
                await write("carl", "When does it come?")
                model.release()
                await eventually(lambda: answers("carl"), ["About: When does it come?"])

                await write("carl", "Hard")
                await eventually(lambda: answers("carl"), lambda texts: len(texts) == 2)
                model.response = 500, {}
                await write("ann", "And then?")
                await eventually(lambda: answers(early), lambda texts: len(texts) == 3)
                waiting = await shop.call("/api/conversations?list=waiting&reserved=exclude")
                assert [row["case"]["forPerson"] for row in waiting] == [True, True]
                assert "Traceback" not in process.output
