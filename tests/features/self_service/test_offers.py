"""Articles that are offered to a waiting customer, and what "It helped" does."""

import contextlib

import pytest

from tests.support.accounts import bearer, error_of
from tests.support.model import model_ready
from tests.web.teams import call, configure, request, start_conversation, two_teams
from zmqchat.features.self_service.matcher import REQUESTS_PER_MIN
from zmqchat.features.suggestions.question_text import MAX_READ_CHARS

QUESTION = "Can I return yarn?"


class Visitor:
    """A new visitor of the site "wool"."""

    def __init__(self, here, user):
        self.here, self.user = here, user
        self.path = f"/api/customers/{user}/articles"

    @classmethod
    async def asks(cls, here, *texts):
        body = {"displayName": "Zoe", "site": "wool"}
        identity = await call(here, "nobody", "/api/identity", body)
        visitor = cls(here, identity["user"])
        here.everybody[visitor.user] = bearer(visitor.user, identity["token"])
        for text in texts:
            await visitor.say(text)
        return visitor

    async def say(self, text, **more):
        await call(self.here, self.user, "/api/messages", {"msg": text, **more})

    async def offered(self, query=""):
        offer = await call(self.here, self.user, f"{self.path}/offer{query}", {})
        return [article["title"] for article in offer["articles"]]

    async def is_solved(self, seq):
        body = {"slug": "returns", "seq": seq}
        return not (await call(self.here, self.user, f"{self.path}/helped", body))["needsAnswer"]

    async def at_desk(self, path, body=None):
        return await call(self.here, "root", f"/api/conversations/{self.user}/{path}", body)

    async def history(self):
        return [(one["kind"], one.get("reason")) for one in await self.at_desk("entries")]


@contextlib.asynccontextmanager
async def wool_shop(folder, **settings):
    async with two_teams(folder, **settings) as here:
        for site in ("wool", "tools"):
            await configure(here, f"site/{site}", origins=[f"https://{site}.example"])
        text = {
            "texts": {"en": "You can return unused yarn within 30 days."},
            "questions": [QUESTION],
        }
        for name, more in (
            ("returns", {"public": True, "sites": ["wool"]}),
            ("elsewhere", {"public": True, "sites": ["tools"]}),
            ("internal", {}),
        ):
            await call(here, "root", "/api/replies", {"name": name} | text | more)
        yield here


@pytest.mark.long
async def test_a_customer_waits_until_an_article_of_the_site_has_helped(tmp_path):
    async with wool_shop(tmp_path) as here:
        zoe = await Visitor.asks(here, "Hello")
        assert await zoe.offered() == []
        await zoe.say(QUESTION)
        assert await zoe.offered() == await zoe.offered("?site=tools") == ["returns"]
        assert (await call(here, "root", "/api/numbers"))["waiting"] == 1
        assert "returns" not in str(await call(here, "root", "/api/search?q=returns"))

        assert await zoe.at_desk("suggestions")
        for _ in range(2):
            assert await zoe.is_solved(2)
        assert await zoe.at_desk("suggestions") == []
        assert await zoe.history() == [("note", "offered"), ("done", "helped")]
        assert await zoe.offered() == []
        report = await call(here, "root", "/api/numbers")
        assert [report[key] for key in ("waiting", "unanswered", "helped")] == [0, 0, 1]
        assert (report["total"]["answers"], report["total"]["medianMs"]) == (0, None)

        await zoe.say(QUESTION)
        assert not await zoe.is_solved(2)
        assert await zoe.at_desk("suggestions")


@pytest.mark.long
async def test_an_article_ends_no_wait_for_anything_else(tmp_path):
    async with wool_shop(tmp_path) as here:
        zoe = await Visitor.asks(here, "My card was charged twice", QUESTION)
        assert await zoe.offered() == ["returns"]
        assert not await zoe.is_solved(2)
        assert (await zoe.history())[-1] == ("note", "helped")

        zoe = await Visitor.asks(here, QUESTION)
        await start_conversation(here, zoe.user, "")  # sends a file
        assert not await zoe.is_solved(2)

        zoe = await Visitor.asks(here)
        await zoe.say(QUESTION, wantsPerson=True)
        assert await zoe.offered() == []
        assert not await zoe.is_solved(1)

        for act in ("take", "urgent", "wait", "snooze"):
            zoe = await Visitor.asks(here, QUESTION)
            await zoe.at_desk("case", {"act": act, "seq": 1})
            assert not await zoe.is_solved(1), act


@pytest.mark.long
async def test_a_second_request_keeps_the_customer_waiting(tmp_path):
    async with wool_shop(tmp_path) as here:
        for texts in (
            ["Can I return yarn, and cancel 1234?"],
            [f"{QUESTION}\n> error: card charged twice"],
            ["> error: card charged twice", QUESTION],
            [f"{QUESTION}{' ' * MAX_READ_CHARS}Cancel my order"],
        ):
            zoe = await Visitor.asks(here, *texts)
            assert not await zoe.is_solved(len(texts)), texts
        zoe = await Visitor.asks(here, "Hi", "Hello, can I return yarn, please? Thank you!")
        assert await zoe.is_solved(2)


async def test_a_topic_in_which_an_agent_has_written_stays_open(tmp_path):
    async with wool_shop(tmp_path) as here:
        zoe = await Visitor.asks(here, "My card was charged twice")
        await call(here, "root", "/api/messages", {"msg": "I'll check.", "receiver": zoe.user})
        await zoe.say(QUESTION)
        assert await zoe.is_solved(3)
        assert await zoe.history() == [("note", "helped")]


@pytest.mark.long
async def test_settings_errors_and_the_rate_limit(tmp_path):
    async with wool_shop(tmp_path) as here:
        zoe = await Visitor.asks(here, QUESTION)
        links = [" returns  Send it back?", "elsewhere Tools?", "internal Secrets?"]
        await configure(here, "site/wool", question_articles=links, offer_articles=False)
        assert (await call(here, zoe.user, zoe.path))["questions"] == {"Send it back?": "returns"}
        assert await zoe.offered() == []
        invalid = {"changes": {"question_articles": ["returns"]}}
        assert (await request(here, "root", "/api/settings/site/wool", invalid)).code == 400

        async def error(slug):
            body = {"slug": slug, "seq": 1}
            return error_of(await request(here, zoe.user, f"{zoe.path}/helped", body))[1]

        assert {await error(slug) for slug in ("elsewhere", "internal", "")} == {"not_found"}
        assert await error(7) == "bad_json"
        assert "rate_limited" in [await error("") for _ in range(2 * REQUESTS_PER_MIN)]


@pytest.mark.long
async def test_the_model_finds_an_article_in_another_language(tmp_path, with_model):
    async with wool_shop(tmp_path, suggestions=with_model) as here:
        await model_ready(here.node)
        zoe = await Visitor.asks(here, "Kann ich unbenutztes Garn zurückgeben?")
        assert await zoe.offered() == ["returns"]
        assert await zoe.is_solved(1)

        zoe = await Visitor.asks(here, f"Hello! {QUESTION} Thanks!")
        assert await zoe.is_solved(1)
        zoe = await Visitor.asks(here, f"{QUESTION} Also, you charged my card twice.")
        assert await zoe.offered() == ["returns"]
        assert not await zoe.is_solved(1)
