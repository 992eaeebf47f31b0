"""What a bot's take, `seq` and handover do through the API, and what the customer learns."""

import contextlib
import json

from tests.support.accounts import connected, error_of
from tests.support.client import eventually
from tests.support.scoped_tokens import scoped
from tests.support.shop import Shop
from tests.web.world import world
from zmqchat.protocol.cases import Case, Status
from zmqchat.protocol.client_events import Key
from zmqchat.protocol.client_frames import encode_case
from zmqchat.protocol.mesh_frames import Audience, ChatFrame, ChatKind

CASE = "/api/conversations/carl/case"
ENTRIES = "/api/conversations/carl/entries"
QUEUE = "/api/conversations?list=waiting&reserved=exclude"
ANSWER = {"receiver": "carl", "msg": "Two days.", "seq": 1}


@contextlib.asynccontextmanager
async def bot_shop(folder, db):
    async with world(folder, {"database": db.url}) as here:
        await here.node.services.settings.reload()
        yield Shop(here.node, here["faq"], here.everybody)


async def ask(shop, text="When does it come?"):
    await shop.call("/api/messages", {"msg": text}, "carl")


async def list_queue(shop, who="anna"):
    return [row["conversation"] for row in await shop.call(QUEUE, who=who)]


async def test_a_take_hides_a_customer_until_it_lapses_or_ends(tmp_path, db):
    async with bot_shop(tmp_path, db) as shop:
        await ask(shop)
        taken = await shop.call(CASE, {"act": "take"})
        assert (taken["case"]["bot"], taken["case"]["assignee"]) == ("faq", None)
        assert (await list_queue(shop), await list_queue(shop, "faq")) == ([], ["carl"])
        await shop.call(CASE, {"act": "give_back", "seen": "faq"})
        assert await list_queue(shop) == ["carl"]
        await shop.call(CASE, {"act": "take"})
        db.run("UPDATE conversation SET bot_until = 1, waiting_since = waiting_since - 30000")
        assert await list_queue(shop) == ["carl"]
        await ask(shop, "Hello?")  # its grace must not make the row vanish
        assert await list_queue(shop) == ["carl"]
        assert await shop.call(ENTRIES) == []


async def test_seq_refuses_an_answer_that_is_late_or_talks_over_a_person(tmp_path, db):
    async with bot_shop(tmp_path, db) as shop:
        await ask(shop)
        await ask(shop, "You charged me twice.")
        assert error_of(await shop.ask("/api/messages", ANSWER))[1] == "unread"
        assert error_of(await shop.ask("/api/messages", ANSWER | {"seq": 3}))[1] == "bad_event"
        assert error_of(await shop.ask("/api/messages", ANSWER | {"delayMs": 9}))[1] == "bad_event"
        assert error_of(await shop.ask("/api/messages", ANSWER, "anna"))[1] == "forbidden"
        current = ANSWER | {"seq": 2, "clientId": "a"}
        assert (await shop.call("/api/messages", current))["message"]["automatic"]
        await shop.call(CASE, {"act": "take"}, "anna")
        assert (await shop.call("/api/messages", current))["duplicate"]
        give = {"act": "give", "team": "", "seen": "faq"}
        assert error_of(await shop.ask(CASE, give))[1] == "taken"
        refused = await shop.ask("/api/messages", current | {"clientId": "b"})
        assert error_of(refused) == (403, "forbidden")
        assert json.loads(refused.body)["reason"] == "persons_topic"
        assert [one.automatic for one in await shop.stored_messages("carl")] == [False, False, True]


async def test_a_handover_is_one_request_that_can_be_repeated(tmp_path, db):
    handover = {"act": "wait", "msg": "Wants a refund", "notice": "One moment.", "seq": 1}
    async with bot_shop(tmp_path, db) as shop:
        await ask(shop)
        await shop.call(CASE, {"act": "take"})
        shop.people["clerk"] = await scoped(shop.node, "clerk", "read", "organise")
        assert error_of(await shop.ask(CASE, handover, "clerk")) == (403, "forbidden")
        assert error_of(await shop.ask(CASE, handover, "anna"))[0] == 400
        for _ in range(2):
            case = (await shop.call(CASE, handover | {"clientId": "h"}))["case"]
        assert case["forPerson"]
        assert await list_queue(shop) == ["carl"]
        (entry,) = await shop.call(ENTRIES)
        assert (entry["reason"], entry["msg"]) == ("handover", "Wants a refund")
        assert error_of(await shop.ask(CASE, handover)) == (403, "forbidden")
        _, notice = await shop.stored_messages("carl")
        assert (notice.msg, notice.interim) == ("One moment.", True)


async def test_the_customer_learns_whose_turn_it_is(tmp_path, db):
    async with bot_shop(tmp_path, db) as shop:

        async def expect(client, topic, is_working):
            async def read():
                turns = [event["data"] for event in client.of(Key.TURN)]
                return turns and (turns[-1]["topic"], turns[-1]["botMs"] > 2500)

            await eventually(read, (topic, is_working))

        carl = await connected(shop.url, shop.people["carl"])
        await ask(shop)
        await shop.call(CASE, {"act": "take"})
        await expect(carl, "bot", True)
        await expect(await connected(shop.url, shop.people["carl"]), "bot", True)
        await shop.call("/api/messages", ANSWER)
        await expect(carl, "bot", False)
        await ask(shop, "That solved it")
        await expect(carl, "done", False)
        (closing,) = await shop.call(ENTRIES)
        assert (closing["kind"], closing["reason"], closing["to"]) == ("done", "solved", "faq")
        await ask(shop, "talk to a person!")
        await expect(carl, "person", False)
        poll = await shop.call("/api/conversations/carl/poll", {}, "carl")
        assert poll["turn"] == {"topic": "person", "botMs": 0}


async def test_a_peers_case_with_an_unreadable_time_changes_no_turn(tmp_path, db):
    async with bot_shop(tmp_path, db) as shop:
        carl = await connected(shop.url, shop.people["carl"])
        for version, is_for_person, until in ((1, False, "soon"), (2, True, "")):
            case = Case(
                Status.OPEN, None, None, version, 0, for_person=is_for_person, bot_until=until
            )
            body = encode_case("carl", case, None)
            frame = ChatFrame(ChatKind.CASE, Audience.DESK, "carl", version, body)
            shop.node.services.chat.cases.on_chat(frame)

        async def read():
            return [event["data"]["topic"] for event in carl.of(Key.TURN)]

        await eventually(read, ["person"])
