"""A team's words apply to the first question, also after a greeting."""

from tests.features.messengers.receiving.shop import BOB, Fast, open_shop, says
from zmqchat.config import TeamConfig
from zmqchat.store.cases import topics

TEAMS = [TeamConfig("billing", "Billing", words=["invoice"])]


async def read_team(shop, customer):
    return (await shop.store.read(topics.find_conversation, customer)).team


async def test_the_first_question_selects_the_team(tmp_path):
    async with open_shop(tmp_path, Fast, teams=TEAMS) as shop:
        await shop.receive(says("/start", is_start=True))
        for question in says("My invoice?"), says("Invoice", BOB):
            [received] = await shop.receive(question)
            assert await read_team(shop, received.customer) == "billing"


async def test_later_questions_and_taken_conversations_keep_their_team(tmp_path):
    async with open_shop(tmp_path, Fast, teams=TEAMS) as shop:
        await shop.receive(says("/start", is_start=True), *map(says, ["Hi", "Hello", "Anyone?"]))
        [bob] = await shop.receive(says("/start", BOB, is_start=True))
        await shop.call(f"/api/conversations/{bob.customer}/case", {"act": "take"})
        for question in says("My invoice?"), says("Invoice", BOB):
            [received] = await shop.receive(question)
            assert await read_team(shop, received.customer) is None


async def test_the_question_after_hello_selects_the_team(tmp_path):
    async with open_shop(tmp_path, Fast, teams=TEAMS) as shop:
        await shop.receive(says("/start", is_start=True), says("Hello"))
        [received] = await shop.receive(says("My invoice?"))
        assert await read_team(shop, received.customer) == "billing"
