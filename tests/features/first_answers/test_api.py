"""The status, the exam's button, and trials."""

import asyncio
import re

from tests.features.assist.connected_model import CARD, node_with_model
from tests.features.help_centre.shop import publish
from tests.store.stores import draft, store_draft
from tests.support.accounts import error_of
from tests.support.client import until
from zmqchat.features.first_answers import api, bot, exam
from zmqchat.store.models import ConversationTable, MessageTable

STATUS, EXAM, QUESTIONS, TRIAL = (
    f"/api/first-answers/{name}" for name in ("status", "exam", "questions", "trial")
)
QUESTION = {"messages": ["How long do parcels take?"]}


async def add_article(admin, **details):
    texts = {"en": "Parcels take **three** days.", "de": "Pakete brauchen drei Tage."}
    await admin.store.write(publish, "Delivery", texts, **details)


async def test_a_trial_works_while_off_and_stores_no_message(tmp_path):
    async with node_with_model(tmp_path) as (admin, model):
        model.reply = "1"
        assert (await admin.call(TRIAL, QUESTION))["hasArticles"] is False
        assert not model.requests
        await add_article(admin)
        result = await admin.call(TRIAL, QUESTION)
        assert result["message"].endswith("Parcels take **three** days.")
        assert result["slowerThanS"] is None
        assert "drei Tage" in (await admin.call(TRIAL, QUESTION | {"language": "de"}))["message"]
        model.reply = "none"
        assert (await admin.call(TRIAL, QUESTION))["message"] is None
        assert (await admin.call("/api/assist/status"))["usedToday"] == 3
        assert await admin.store.read(MessageTable.select().count) == 0


async def test_a_trial_uses_only_its_sites_articles(tmp_path):
    async with node_with_model(tmp_path) as (admin, model):
        model.reply = "1"
        for name in ("wool", "tents"):
            await admin.change(f"site/{name}", {"look.name": name})
        await add_article(admin, sites=["wool"])
        assert (await admin.call(STATUS))["sitesWithArticles"] == ["wool"]
        assert (await admin.call(TRIAL, QUESTION | {"site": "wool"}))["message"]
        assert not (await admin.call(TRIAL, QUESTION | {"site": "tents"}))["hasArticles"]
        for body in (QUESTION | {"site": "boats"}, {"messages": [" "]}, {"messages": []}):
            assert error_of(await admin.ask(TRIAL, body)) == (400, "bad_argument")


async def test_a_slow_model_is_pointed_out_and_then_given_up(tmp_path, monkeypatch):
    async with node_with_model(tmp_path) as (admin, model):
        model.reply = "1"
        await add_article(admin)
        monkeypatch.setattr(bot, "TIMEOUT_S", 1e-6)
        assert (await admin.call(TRIAL, QUESTION))["slowerThanS"] == bot.TIMEOUT_S
        monkeypatch.setattr(api, "TRIAL_TIMEOUT_S", 0.3)
        model.hang()
        response = await admin.ask(TRIAL, QUESTION)
        assert error_of(response) == (424, "service_failed")
        assert b'"timeout"' in response.body
        await until("the end of the request", lambda: model.hanging == 0, lambda: model.hanging)


async def test_recent_questions_skip_greetings_and_other_conversations(tmp_path):
    async with node_with_model(tmp_path) as (admin, _):
        await admin.change("read_log/-", {"enabled": True})

        async def say(customer, text, agent=None):
            await store_draft(admin.store, draft(customer, text, agent=agent))

        await say("ann", "Hello")
        await say("ann", "How can I help?", "greta")
        await say("ann", "Where is my parcel?")
        await say("ann", "I paid with 4242 4242 4242 4242")
        await say("ann", "On its way.", "greta")
        await say("ann", "Can I return it?")
        await say("greeter", "Hi there")
        for customer in ("v-email-0123456789abcdef", "imported", "spammer"):
            await say(customer, "Do you sell wool?")
        imported = ConversationTable.update(imported_seq=1).where(
            ConversationTable.customer == "imported"
        )

        def mark_imported(transactions):
            with transactions.write():
                imported.execute(transactions.database)

        await admin.store.write(mark_imported)
        await admin.call(
            "/api/conversations/spammer/case", {"act": "block", "spam": True, "seq": 1}
        )

        (question,) = await admin.call(QUESTIONS)
        assert question["messages"][0] == "Where is my parcel?"
        assert len(question["messages"]) == 2
        assert "4242 4242" not in question["messages"][1]
        assert re.findall(r"'conversation': '(\w+)'", str(await admin.call("/api/read-log"))) == [
            "ann"
        ]

        await asyncio.gather(*(say(f"u{number}", "Do you sell wool?") for number in range(21)))
        assert len(await admin.call(QUESTIONS)) == 20


async def test_a_failed_exam_shows_its_questions_and_can_be_repeated(tmp_path):
    async with node_with_model(tmp_path) as (admin, model):
        model.reply = "1"
        assert (await admin.call(STATUS))["exam"]["state"] == "none"
        await admin.change(CARD, {"first_answers": "always"})
        await admin.node.jobs.run(exam.JOB_NAME)
        status = await admin.call(STATUS)
        assert (status["exam"]["state"], status["hasPassed"]) == ("failed", False)
        assert status["exam"]["failed"]
        model.hang()
        await admin.call(EXAM, {})
        assert (await admin.call(STATUS))["exam"]["state"] == "running"


async def test_the_status_names_a_reached_limit(tmp_path):
    async with node_with_model(tmp_path) as (admin, _):
        await add_article(admin)
        await admin.change(CARD, {"daily_limit": 2})
        assert (await admin.call(STATUS))["obstacle"] is None
        await admin.call(TRIAL, QUESTION)
        status = await admin.call(STATUS)
        assert status["obstacle"] == "daily_limit"
        assert status["until"] > admin.services.clock.now_ms()
