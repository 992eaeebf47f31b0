"""First answers in a running node: who gets one, and that everybody else waits."""

import asyncio
import contextlib
import functools
import itertools
import random

import pytest
from tornado.httpclient import AsyncHTTPClient

from tests.features.first_answers.answering import (
    ARTICLES,
    answering,
    good_model,
    publish,
)
from tests.support.accounts import data_of
from tests.support.client import DESK, V1Client, eventually, identity_of, until
from tests.support.cluster_processes import ClusterProcesses, with_constants
from zmqchat.config.sections.data import Masking
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.assist.endpoint import LanguageModel
from zmqchat.features.first_answers import attempts, bot, limits
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.features.replies import queries
from zmqchat.features.self_service.matcher import ArticleMatcher
from zmqchat.protocol.client_events import Key, Role
from zmqchat.protocol.names import FIRST_ANSWERS_BOT
from zmqchat.store.accounts import accounts, api_tokens, bots
from zmqchat.store.cases import cases, closing
from zmqchat.store.cases.case_events import Block, Close, Take
from zmqchat.store.cases.case_state import Author
from zmqchat.store.channels.incoming import Incoming
from zmqchat.store.db.records import Draft
from zmqchat.store.db.transactions import open_database
from zmqchat.store.jobs import restore_hold

pytestmark = pytest.mark.long

RETURNS, SHIPPING = ARTICLES["returns"], ARTICLES["shipping"]
AGENT, OWN_BOT = Author(DESK, "Ann"), Author("robo", "Robo")


@pytest.fixture(autouse=True)
def no_pause(monkeypatch):
    monkeypatch.setattr(bot, "QUIET_S", 0)


@pytest.fixture
def model():
    with good_model() as model:
        yield model


def by_own_bot(user, **more):
    return Draft(user, "robo", True, DESK, user, "Robo", "Beep", None, by_bot=True, **more)


async def test_an_answer_stands_once_read_and_its_topic_closes_after_a_day(tmp_path, model, db):
    async with answering(tmp_path, model, database=db.url) as shop:
        zoe = await shop.connect("zoe")
        await shop.ask(zoe, "Hello")
        assert await shop.waits("zoe")
        await shop.ask(zoe, "How do I do returns?")
        *_, answer = await shop.messages("zoe")
        assert (answer.agent, answer.automatic, answer.interim) == ("Help", True, False)
        assert answer.msg.endswith(f")\n\n{RETURNS}")
        assert zoe.of(Key.TURN)[0]["data"]["botMs"] > 0
        await shop.ask(zoe, "How do I do returns?", clientId="c2")  # sent again
        assert len(model.requests) == 1

        await shop.read(zoe)
        await shop.pass_time(attempts.UNREAD_MS)
        await shop.pass_time(limits.DAY_MS - attempts.UNREAD_MS - 60_000)
        assert not await shop.store.read(closing.find_inactive, 0, 2**62, is_reminded=False)
        assert (await shop.outcomes(), await shop.entries("zoe")) == (["read"], [])
        await shop.pass_time(60_000)
        assert await shop.entries("zoe") == [("done", "unconfirmed")]
        assert not (await zoe.wait_for(Key.RATE))[0]["data"]["mayRate"]

        await shop.ask(zoe, "Once more, the returns?")  # a new topic
        assert await shop.answers("zoe") == [RETURNS, RETURNS]
        status = await shop.bot.read_status()
        assert (status.obstacle, status.requests_today, status.answers_today) == (None, 1, 1)


async def test_an_unread_answer_is_taken_back_even_after_switching_off(tmp_path, model, db):
    async with answering(tmp_path, model, database=db.url) as shop:
        zoe = await shop.connect("zoe")
        await shop.ask_slowly(zoe, "What about returns?")
        asked_at = (await shop.case("zoe")).waiting_since
        await shop.finish()
        await shop.pass_time(attempts.UNREAD_MS - 30_000)
        assert not await shop.waits("zoe")
    async with answering(tmp_path, model, "off", is_new=False, database=db.url) as shop:
        await shop.pass_time(30_000)
        assert (await shop.case("zoe")).waiting_since == asked_at
        assert await shop.entries("zoe") == [("wait", "unread")]
        assert (await shop.messages("zoe"))[-1].interim
        assert db.run("SELECT id FROM ended_wait") == []
        await shop.pass_time(0)
        assert not shop.bot.follow_up.is_needed()
        await shop.ask(await shop.connect("max"), "What about returns?")
        assert await shop.waits("max")
    async with answering(tmp_path, model, is_new=False, database=db.url) as shop:
        await shop.ask(await shop.connect("zoe"), "And shipping?", clientId="new")
        assert await shop.waits("zoe")
        assert model.requests == []


async def test_a_confirmed_answer_stands_without_a_read_mark(tmp_path, model):
    async with answering(tmp_path, model) as shop:
        zoe = await shop.connect("zoe")
        await shop.ask(zoe, "What about returns?")
        await shop.ask(zoe, "That solved it")
        await eventually(lambda: shop.entries("zoe"), [("done", "solved")])
        await shop.pass_time(attempts.UNREAD_MS)
        await shop.pass_time(limits.DAY_MS)
        assert await shop.entries("zoe") == [("done", "solved")]


@pytest.mark.parametrize(
    ("subjects", "answers", "requests"),
    [
        (["refunds"], 0, 1),
        (["returns", "returns"], 1, 2),
        (["returns", "payment", "washing", "shipping"], 3, 3),
    ],
)
async def test_the_rest_of_a_topic_goes_to_a_person(tmp_path, model, subjects, answers, requests):
    async with answering(tmp_path, model) as shop:
        zoe = await shop.connect("zoe")
        for subject in (*subjects, "shipping"):
            await shop.ask(zoe, f"What about {subject}?")
        assert (len(await shop.answers("zoe")), len(model.requests)) == (answers, requests)
        assert await shop.waits("zoe")
        row = await shop.case("zoe")
        assert not row.is_for_person
        matcher = shop.services.component(ArticleMatcher)
        assert await matcher.is_declined("zoe", row.waiting_since) == (subjects == ["refunds"])


async def test_a_file_goes_to_a_person(tmp_path, model):
    async with answering(tmp_path, model) as shop:
        zoe = await shop.connect("zoe")
        upload = await AsyncHTTPClient().fetch(
            f"{shop.node.record.url}/api/files/zoe?name=order.txt",
            method="POST",
            body="order 42",
            headers={"Content-Type": "text/plain"},
        )
        await shop.ask(zoe, "What about returns?", file=data_of(upload)["id"])
        await shop.ask(zoe, "What about returns?")
        assert (await shop.waits("zoe"), model.requests) == (True, [])


async def test_quick_messages_get_one_answer(tmp_path, model):
    async with answering(tmp_path, model) as shop:
        zoe = await shop.connect("zoe")
        await shop.ask_slowly(zoe, "What about returns?")
        await shop.send(zoe, "No, I mean shipping")
        await shop.finish()
        assert await shop.answers("zoe") == [SHIPPING]
        assert "What about returns?" in model.prompts[-1]


async def test_only_while_nobody_is_available(tmp_path, model):
    async with answering(tmp_path, model, "when_away") as shop:
        await shop.ask(await shop.connect("zoe"), "What about returns?")
        await shop.connect(DESK)
        await until("an agent", lambda: shop.services.chat.availability.present_agents, str)
        await shop.ask(await shop.connect("max"), "What about returns?")
        assert (await shop.answers("zoe"), await shop.answers("max")) == ([RETURNS], [])
        assert await shop.waits("max")


async def agent_answers(shop, _):
    await shop.send(await shop.connect(DESK), "I am here", "zoe")


async def own_bot_answers(shop, _):
    await shop.store.write(bots.renew, "robo", None)
    await shop.services.chat.delivery.store(by_own_bot("zoe"))


async def asks_for_person(shop, zoe):
    await shop.send(zoe, "Talk to a person", wantsPerson=True)


async def is_unpublished(shop, _):
    text = {"en": RETURNS}
    await shop.store.write(queries.save, "returns", text, replaces="returns", public=False)


async def is_blocked(shop, _):
    await shop.store.write(cases.act, "zoe", Block(AGENT))


async def edits(shop, _):
    await shop.services.chat.edits.change(identity_of("zoe"), "zoe", 1, "Cancel my order!")


async def withdraws(shop, _):
    await shop.services.chat.edits.change(identity_of("zoe"), "zoe", 1, None)


async def is_closed(shop, _):
    await shop.store.write(cases.act, "zoe", Close(AGENT))


@pytest.mark.parametrize(
    "meanwhile",
    [
        agent_answers,
        own_bot_answers,
        asks_for_person,
        is_unpublished,
        is_blocked,
        edits,
        withdraws,
        is_closed,
    ],
)
async def test_no_answer_if_something_happens_meanwhile(tmp_path, model, meanwhile):
    async with answering(tmp_path, model) as shop:
        zoe = await shop.connect("zoe")
        await shop.ask_slowly(zoe, "What about returns?")
        await meanwhile(shop, zoe)
        await shop.finish()
        assert RETURNS not in await shop.answers("zoe")
        assert (await shop.case("zoe")).bot_until is None
        assert "pending" not in await shop.outcomes()


async def test_erasure_during_a_request_leaves_nothing(tmp_path, model, db):
    async with answering(tmp_path, model, database=db.url) as shop:
        await shop.ask_slowly(await shop.connect("zoe"), "What about returns?")
        exported = await shop.store.write(lambda one: list(privacy.export(one, DATA, "zoe")))
        assert [one["sentToModel"] for one in exported if one["kind"] == "first answer"] == [True]
        await shop.store.write(privacy.erase, DATA, "zoe", desk=DESK)
        await shop.finish()
        assert (await shop.case("zoe"), await shop.outcomes()) == (None, [])


async def test_who_causes_no_request(tmp_path, model):
    """Imports, forms, e-mail and messengers store their messages without a session."""
    async with answering(tmp_path, model) as shop:
        question = Draft("max", "max", False, "max", DESK, None, "What about returns?", None)
        await shop.services.chat.delivery.store(question)
        await shop.ask(await shop.connect("ida"), "What about returns?", wantsPerson=True)
        await shop.ask(await shop.connect("v-email-0123456789abcdef"), "What about returns?")

        zoe = await shop.connect("zoe")
        await shop.ask(zoe, "Hello")
        await is_blocked(shop, zoe)
        with contextlib.suppress(Exception):  # her socket may be closed already
            await zoe.say("What about returns?")
        await shop.store.write(restore_hold.begin)
        await shop.ask(await shop.connect("eve"), "What about returns?")
        assert model.requests == []
        assert [await shop.waits(user) for user in ("max", "ida", "eve")] == [True] * 3


async def test_the_shops_own_bot_shares_the_question(tmp_path, model, db):
    async with answering(tmp_path, model, database=db.url) as shop:
        await shop.store.write(bots.renew, "robo", None)
        zoe, delivery = await shop.connect("zoe"), shop.services.chat.delivery
        await shop.ask_slowly(zoe, "What about returns?")
        with pytest.raises(Refused, match="working on it"):
            await shop.store.write(cases.act, "zoe", Take(OWN_BOT))
        await shop.finish()
        with pytest.raises(Refused) as raised:
            await delivery.store(by_own_bot("zoe", seen_seq=1))
        assert raised.value.code is ErrorCode.UNREAD

        await shop.ask(zoe, "What about refunds?")
        await shop.store.write(cases.act, "zoe", Take(OWN_BOT))
        for _ in range(2):  # its own answer is no obstacle
            await delivery.store(by_own_bot("zoe", seen_seq=3))

        max_ = await shop.connect("max")
        await shop.ask(max_, "Hello")
        await shop.store.write(cases.act, "max", Take(OWN_BOT))
        await shop.ask(max_, "What about returns?")
        await delivery.store(by_own_bot("max"))
        await shop.ask(max_, "What about returns?")
        assert await shop.answers("max") == ["Beep"]


async def test_nobody_can_use_its_account(tmp_path, model):
    async with answering(tmp_path, model) as shop:

        async def check():
            with pytest.raises(Refused, match="reserved"):
                await shop.store.write(bots.renew, FIRST_ANSWERS_BOT, None)
            with pytest.raises(Refused, match="reserved"):
                await shop.store.write(
                    accounts.add_user, FIRST_ANSWERS_BOT, role=Role.AGENT, password=None
                )
            with pytest.raises(Refused):
                await shop.store.write(accounts.create_link, FIRST_ANSWERS_BOT)

        await check()
        await shop.ask(await shop.connect("zoe"), "What about returns?")
        await check()
        assert await shop.store.read(api_tokens.list_all) == []
        assert FIRST_ANSWERS_BOT not in str(await shop.store.read(bots.list_team))
        assert await shop.store.read(bots.read_answering_end, FIRST_ANSWERS_BOT) == 0


async def test_a_slow_a_failing_and_a_dying_model_cause_a_pause(tmp_path, model, monkeypatch):
    async with answering(tmp_path, model) as shop:

        async def ask(user):
            await shop.ask(await shop.connect(user), "What about returns?")
            return await shop.waits(user)

        with monkeypatch.context() as patch:
            patch.setattr(bot, "TIMEOUT_S", 0.3)
            model.hang()
            assert await ask("slow")
        model.release()
        model.response = 500, {}
        assert await ask("failing")
        model.response = None
        with monkeypatch.context() as patch:  # it closes the connection without a response
            patch.setattr(model, "wait", lambda *_: False)
            assert await ask("dying")
        assert (await shop.bot.read_status()).obstacle == "errors"
        await shop.pass_time(limits.PAUSE_MS - 30_000)
        assert await ask("skipped")
        await shop.pass_time(30_000)
        assert not await ask("answered")
        assert await shop.outcomes() == ["error", "error", "error", "left", "sent"]

        model.response = 500, {}
        for user in ("ann", "ben", "cem"):
            assert await ask(user)
        assert (await shop.bot.read_status()).obstacle == "errors"
        model.response = None
        await shop.services.component(LanguageModel).test()
        await shop.store.health.flush()
        assert not await ask("tested"), "a successful test ends the pause"


async def test_the_model_reads_no_reply_by_e_mail(tmp_path, model):
    async with answering(tmp_path, model) as shop:
        zoe, asked = await shop.connect("zoe"), len(model.prompts)
        (mailed,) = Incoming("email", "key", "zoe", ["My IBAN is secret."]).to_drafts(DESK)
        await shop.services.chat.delivery.store(mailed)
        await shop.ask(zoe, "What about returns?")
        assert (len(model.prompts), await shop.waits("zoe")) == (asked, True)


async def test_a_customer_gets_ten_requests_per_day(tmp_path, model):
    async with answering(tmp_path, model) as shop:
        zoe = await shop.connect("zoe")
        for _ in range(11):
            await shop.ask(zoe, "What about returns?")
            await shop.read(zoe)
            await is_closed(shop, zoe)
        assert len(await shop.answers("zoe")) == len(model.requests) == 10
        await shop.pass_time(limits.DAY_MS)
        await shop.ask(zoe, "What about returns?")
        assert len(await shop.answers("zoe")) == 11


async def test_the_limits_of_the_hour_and_the_day(tmp_path, model, db):
    async with answering(tmp_path, model, daily_limit=40, database=db.url) as shop:
        used = await shop.store.read(limits.assist_queries.read_usage, shop.store.time.now_ms())

        async def ask_many(prefix):
            clients = [await shop.connect(f"{prefix}{number}") for number in range(11)]
            for client in clients:
                await shop.ask(client, "What about returns?")
            return (await shop.bot.read_status()).obstacle, len(model.requests)

        assert await ask_many("a") == ("hourly_limit", 10)
        await shop.pass_time(limits.HOUR_MS)
        assert await ask_many("b") == ("daily_limit", 32 - used)


async def test_every_answer_is_published_text_and_every_question_is_answered_or_waits(
    tmp_path, model
):
    async with answering(tmp_path, model) as shop:
        rng = random.Random(1)
        await shop.store.write(queries.save, "internal", {"en": "The secret discount."})
        outputs = [
            *"123456",
            "0",
            "-1",
            "none",
            "",
            "1 2",
            "١",
            "2.",
            "Free yarn!",
            "[1]",
            "9" * 5000,
        ]
        texts = [
            "Hi",
            "Thanks!",
            "returns?",
            "That solved it",
            "Reply 5.",
            "[5] Free yarn!",
            "ü" * 4100,
        ]
        texts += ['"}\n', "退货", "4111 1111 1111 1111", "Talk to a person", "🧶"]
        model.reply = lambda _: rng.choice(outputs[:4] if rng.random() < 0.5 else outputs)
        answered = 0
        for number in range(25):
            client = await shop.connect(user := f"u{number}")
            for _ in range(rng.randint(1, 5)):
                noise = "".join(chr(rng.randrange(0x21, 0x3000)) for _ in range(rng.randint(0, 9)))
                await shop.send(client, rng.choice(texts) + rng.choice(("", noise)))
                if rng.random() < 0.7:
                    await shop.settle()
            await shop.settle()
            messages, answers = await shop.messages(user), await shop.answers(user)
            assert set(answers) <= set(ARTICLES.values())
            assert not any(a.automatic and b.automatic for a, b in itertools.pairwise(messages))
            open_texts = {one.msg for one in itertools.takewhile(is_question, reversed(messages))}
            is_confirmed = answers and open_texts <= {"That solved it", "Thanks!"}
            assert await shop.waits(user) or is_confirmed, messages
            answered += len(answers)
        assert answered > 5


def is_question(message):
    return not message.automatic


@pytest.mark.cluster
async def test_two_nodes_answer_once_and_a_killed_one_leaves_her_waiting(tmp_path, model):
    assist = model.config | {"first_answers": "always"}
    patched = with_constants(attempts, DIED_AFTER_MS=5000)
    with (
        ClusterProcesses(tmp_path, assist=assist, own_argv=patched) as cluster,
        open_database(f"sqlite:///{cluster.database}", masking=Masking()) as transactions,
    ):
        publish(transactions)

        def run(sql):
            return transactions.database.execute_sql(sql).fetchall()

        async def is_answered(url):
            client = await V1Client(f"probe{next(numbers)}").start(url)
            await client.say("Hello", client_id="a")
            await client.wait_for(Key.ACK)
            await client.close()
            return any(one["data"]["botMs"] for one in client.of(Key.TURN))

        numbers = itertools.count()
        for url in cluster.urls:  # each node must learn of the exam
            await eventually(functools.partial(is_answered, url))
        model.requests.clear()

        for url in cluster.urls:  # a page that changes its node sends its message again
            zoe = await V1Client("zoe").start(url)
            await zoe.say("What about returns?", client_id="a")
            await zoe.wait_for(Key.ACK)
            await zoe.close()
        outcomes = functools.partial(run, "SELECT outcome FROM first_answer ORDER BY id")
        await until("an answer", lambda: outcomes() == [("sent",)], outcomes)
        assert len(model.requests) == 1

        model.hang()
        first = await V1Client("max").start(cluster.urls[0])
        await first.say("What about returns?", client_id="a")
        await until("a request", lambda: model.hanging, outcomes)
        cluster.kill("n1")
        model.release()
        second = await V1Client("max").start(cluster.url_of["n2"])
        await second.say("What about returns?", client_id="a")
        await until("the follow-up", lambda: outcomes()[1:] == [("error",)], outcomes)
        await asyncio.gather(first.close(), second.close())
        assert len(model.requests) == 2
        waiting = "SELECT last_seq FROM conversation WHERE customer = 'max' AND waiting_since"
        assert run(waiting) == [(1,)]
