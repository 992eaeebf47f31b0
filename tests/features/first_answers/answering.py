"""A node whose mock model has passed the exam, and customers who ask it."""

import asyncio
import contextlib
import json
import re

from tests.support.client import DESK, V1Client, eventually, until
from tests.support.language_models.mock import MockModel
from tests.web.one_node import GENEROUS, one_node
from zmqchat.config.sections.assist import AssistConfig
from zmqchat.features.first_answers import choosing, exam
from zmqchat.features.first_answers.bot import FirstAnswers
from zmqchat.features.replies import queries
from zmqchat.protocol.client_events import Key
from zmqchat.store.cases import case_entries, topics
from zmqchat.store.messages import conversations
from zmqchat.store.models import ServiceHealthTable, fetch_rows
from zmqchat.store.models.first_answers import FirstAnswerTable

ARTICLES = {
    "returns": "You can return yarn within 30 days.",
    "shipping": "Shipping is free.",
    "payment": "We accept cards.",
    "washing": "Wash wool by hand.",
}


def choose(title, body):
    found = re.search(rf"\n\[(\d+)\] {re.escape(title)}:", body["messages"][0]["content"])
    return found[1] if found else "none"


def by_last_word(body):
    """Pass the exam, and otherwise choose the article that the question's last word names."""
    question = body["messages"][-1]["content"]
    for one in exam.load_paper().questions:
        if question == choosing.write_question(one.messages):
            return choose(one.answer or "?", body)
    return choose(json.loads(question)["new_messages"][-1].split()[-1].strip("?"), body)


def publish(transactions):
    for name, text in ARTICLES.items():
        queries.save(transactions, name, {"en": text}, public=True)


@contextlib.contextmanager
def good_model():
    with MockModel() as model:
        model.reply = by_last_word
        yield model


class Answering:
    """Drives the chats of a node, and reads what became of them."""

    def __init__(self, node, model, stack):
        self.node, self.model, self._stack = node, model, stack
        self.services, self.store = node.services, node.services.store
        self.bot = node.services.component(FirstAnswers)

    async def connect(self, user):
        client = await V1Client(user).start(self.node.record.url)
        self._stack.push_async_callback(client.close)
        await client.wait_for(Key.WELCOME)
        return client

    async def send(self, client, text, to=DESK, **more):
        count = len(client.of(Key.ACK)) + 1
        data = {"msg": text, "sender": client.user, "receiver": to, "clientId": f"c{count}"}
        await client.send({"key": Key.MESSAGE, "data": data | more})
        await client.wait_for(Key.ACK, count)

    async def ask(self, client, text, **more):
        await self.send(client, text, **more)
        await self.settle()

    async def settle(self):
        while running := self.bot._tasks._running:
            await asyncio.wait(running)

    async def ask_slowly(self, client, text):
        """Return once the model has the question; it answers after `finish`."""
        self.model.hang()
        await self.send(client, text)
        await until("a request", lambda: self.model.hanging, lambda: self.model.prompts)

    async def finish(self):
        self.model.release()
        await self.settle()

    async def read(self, client):
        seq = (await self.case(client.user)).last_seq
        await client.send({"key": Key.READ, "data": {"conversation": client.user, "seq": seq}})

        async def is_read():
            return (await self.case(client.user)).customer_read_seq == seq

        await eventually(is_read)

    async def case(self, user):
        return await self.store.read(topics.find_conversation, user)

    async def messages(self, user):
        page = await self.store.read(conversations.read_page, user, before=None, limit=99)
        return page.messages

    async def answers(self, user):
        return [one.msg.splitlines()[-1] for one in await self.messages(user) if one.automatic]

    async def entries(self, user):
        entries = await self.store.read(case_entries.list_entries, user)
        return [(one.kind, one.reason) for one in entries]

    async def waits(self, user):
        """Whether she is in the agents' queue, and no bot holds her back."""
        row = await self.case(user)
        return row.waiting_since is not None and row.bot_until is None

    async def rows(self, *columns):
        query = FirstAnswerTable.select(*columns).order_by(FirstAnswerTable.id)
        return [value for (value,) in await self.store.read(fetch_rows, query)]

    async def outcomes(self):
        return await self.rows(FirstAnswerTable.outcome)

    async def pass_time(self, ms):
        """Make the attempts and the model's last success older, and run the job."""

        def shift(transactions):
            table = FirstAnswerTable
            with transactions.write():
                update = table.update(at=table.at - ms, check_at=table.check_at - ms)
                update.execute(transactions.database)
                earlier = ServiceHealthTable.succeeded_at - ms
                ServiceHealthTable.update(succeeded_at=earlier).execute(transactions.database)

        await self.store.health.flush()
        await self.store.write(shift)
        await self.node.jobs.run("follow up on first answers")


@contextlib.asynccontextmanager
async def answering(folder, model, mode="always", daily_limit=1000, *, is_new=True, **settings):
    assist = AssistConfig(**model.config, first_answers=mode, daily_limit=daily_limit)
    async with (
        one_node(folder, assist=assist, limits=GENEROUS, **settings) as node,
        contextlib.AsyncExitStack() as stack,
    ):
        if is_new:
            await node.services.store.write(publish)
        if mode != "off":
            await node.jobs.run(exam.JOB_NAME)
            assert node.services.component(exam.Exam).is_passed
        model.requests.clear()
        yield Answering(node, model, stack)
