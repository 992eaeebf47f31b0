"""Both lists over REST."""

import contextlib

import pytest

from tests.features.privacy.copies import erase, run_retention
from tests.features.proposals.conversations import store_all
from tests.features.suggestions.shop import REPLIES
from tests.settings.admin import admin_node
from tests.store.stores import draft
from tests.support.accounts import ask, data_of, error_of
from tests.support.model import model_ready
from tests.web.teams import call, configure, request, two_teams
from zmqchat.config import Retention
from zmqchat.features.proposals import messages, unanswered
from zmqchat.protocol.cases import ClosingReason
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Block, Close, Reopen, Unblock
from zmqchat.store.cases.case_state import Author
from zmqchat.store.messages import edits
from zmqchat.store.models import ConversationTable

PATHS = ANSWERS, QUESTIONS = "reply-proposals", "unanswered-questions"
QUESTION, ANSWER = "Do you sell gift vouchers?", "We sell gift vouchers of any value at the till."


class ShopAdmin:
    """Calls the API as an admin."""

    def __init__(self, admin):
        self.admin, self.store = admin, admin.store

    async def call(self, path, **body):
        return data_of(await ask(f"{self.admin.url}/api/{path}", self.admin.person, body or None))


@contextlib.asynccontextmanager
async def open_shop(folder, **settings):
    async with admin_node(folder, **settings) as admin:
        shop = ShopAdmin(admin)
        await shop.call("replies", name="invoice", texts={"en": REPLIES["invoice"]})
        yield shop


async def converse(store, numbers, question=QUESTION, answer=ANSWER):
    await store_all(store, [draft(f"c{number}", question) for number in numbers])
    await store_all(store, [draft(f"c{number}", answer, agent="tom") for number in numbers])


async def counts(shop):
    return [[one["customers"] for one in await shop.call(path)] for path in PATHS]


@pytest.mark.long
async def test_lists_follow_the_messages(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        await converse(shop.store, range(8))
        assert await counts(shop) == [[8], [8]]
        erase(db, "c0")
        await shop.store.write(edits.change, "c1", 1, "c1", None)
        await shop.store.write(edits.change, "c2", 2, "tom", None)
        assert await counts(shop) == [[6], [6]]
        await shop.call("replies", name="vouchers", texts={"en": ANSWER})
        assert await counts(shop) == [[], []]
        await shop.call("replies", name="vouchers", texts={})
        await shop.store.write(accounts.add_user, "tom", role=Role.AGENT, password=None)
        db.run("UPDATE user SET is_bot = 1 WHERE name = 'tom'")
        assert await counts(shop) == [[], [6]]
        db.run("UPDATE message SET author = '' WHERE author = 'tom'")  # automatic messages
        assert await counts(shop) == [[], [6]]
        db.run("UPDATE message SET create_time = 1000")
        await shop.admin.change("retention/-", {"conversations_days": 30})
        await run_retention(shop.store, Retention(conversations_days=30))
        assert await counts(shop) == [[], []]


async def test_junk_is_left_out_until_it_is_taken_back(tmp_path, db):
    tom = Author("tom", "Tom")
    async with open_shop(tmp_path, database=db.url) as shop:
        await converse(shop.store, range(8))
        await shop.store.write(cases.act, "c0", Block(tom))
        await shop.store.write(cases.act, "c1", Close(tom, reason=ClosingReason.SPAM))
        assert await counts(shop) == [[6], [6]]
        await shop.store.write(cases.act, "c0", Unblock(tom))
        await shop.store.write(cases.act, "c1", Reopen(tom))
        assert await counts(shop) == [[8], [8]]

        (question,) = await shop.call(QUESTIONS)
        await shop.call(QUESTIONS, dismiss=question["id"])
        ((asker,),) = db.run(f"SELECT author FROM message WHERE id = {int(question['id'], 16)}")
        await shop.store.write(cases.act, asker, Block(tom))
        assert await counts(shop) == [[7], []]


async def test_erasure_during_the_computation(tmp_path, db, monkeypatch):
    async def find_and_erase(*args, find=unanswered.find):
        (found,) = await find(*args)
        erase(db, found.source.customer)
        return [found]

    monkeypatch.setattr(unanswered, "find", find_and_erase)
    async with open_shop(tmp_path, database=db.url) as shop:
        await converse(shop.store, range(3))
        assert await shop.call(QUESTIONS) == []


async def test_a_dismissal_outlasts_the_recent_messages(tmp_path, db, monkeypatch):
    async def dismiss_both():
        for path in PATHS:
            (one,) = await shop.call(path)
            await shop.call(path, dismiss=one["id"])

    monkeypatch.setattr(messages, "MAX_MESSAGES", 5)
    monkeypatch.setattr(messages, "MAX_DISMISSED", 1)
    async with open_shop(tmp_path, database=db.url) as shop:
        await converse(shop.store, range(5))
        await dismiss_both()
        await converse(shop.store, range(5, 10), f"Hi! {QUESTION}", f"Yes! {ANSWER}")
        assert await counts(shop) == [[], []]
        await converse(shop.store, range(5), "有停车位吗", "门口有免费的停车位。")
        await dismiss_both()
        await converse(shop.store, range(5))
        assert await counts(shop) == [[5], [5]]


async def test_teams_rights_and_the_read_log(tmp_path):
    async with two_teams(tmp_path) as here:
        store = here.node.services.store
        await configure(here, "read_log/-", enabled=True)
        await converse(store, range(5))
        await store.write(
            lambda own: ConversationTable.update(team="support").execute(own.database)
        )
        for name, who, text in ((ANSWERS, "sam", ANSWER), (QUESTIONS, "audrey", QUESTION)):
            path = f"/api/{name}"
            (one,) = await call(here, who, path)
            assert one["text"] == text
            assert await call(here, "lea", path) == []
            await call(here, "lea", path, {"dismiss": one["id"]})
            assert await call(here, who, path) == [one]
            for bad in ("", "f" * 16, 1):
                assert error_of(await request(here, "lea", path, {"dismiss": bad}))[0] == 400
        assert error_of(await request(here, "sam", f"/api/{QUESTIONS}"))[0] == 403
        log = await call(here, "root", "/api/read-log")
        assert [one["agent"] for one in log] == ["audrey", "sam"]


async def test_small_talk_and_details_are_no_questions(tmp_path):
    async with open_shop(tmp_path) as shop:
        for number in range(3):
            question, detail = f"Please cancel order 4821{number}", "It is the blue lamp"
            texts = ("Hello", "My name is Ann", question, detail, "Are you there?")
            await store_all(shop.store, [draft(f"c{number}", text) for text in texts])
        assert [one["text"] for one in await shop.call(QUESTIONS)] == ["Please cancel order …"]


async def test_the_model_groups_across_languages(tmp_path, with_model):
    dogs = ["Can I bring my dog?", "Darf ich meinen Hund mitbringen?", "我可以带狗来吗"]
    answered = ["Where can I download my invoice?", "¿Puedes ayudarme?"] * 3
    async with open_shop(tmp_path, suggestions=with_model) as shop:
        await model_ready(shop.admin.node)
        for number, text in enumerate([*dogs, *answered, QUESTION]):
            await converse(shop.store, [number], text)
        one, *others = await shop.call(QUESTIONS)
        assert (one["text"] in dogs, one["customers"], others) == (True, 3, []), one
        await shop.call(QUESTIONS, dismiss=one["id"])
        assert await shop.call(QUESTIONS) == []
