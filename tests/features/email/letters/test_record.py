"""Saving, sending, undoing and discarding the record of a letter."""

import asyncio
import itertools
import json

import pytest

from tests.features.email.intake.shop import ANN, SALES, SUPPORT, open_shop
from tests.support.accounts import address_for, connected_at, error_of
from zmqchat.config.sections.data import Masking
from zmqchat.errors import Refused
from zmqchat.features.email.letters import api, drafting
from zmqchat.features.email.letters.sender import Letters
from zmqchat.features.email.letters.unseen import name_answer
from zmqchat.protocol.client_events import Key
from zmqchat.store.cases import case_entries
from zmqchat.store.messages import scheduled
from zmqchat.store.models import ScheduledMessageTable, fetch_rows
from zmqchat.store.models.letters import LetterTable

PATH = "/api/drafts/x"
HELD = "/api/messages/scheduled"
NEW = {"kind": "new", "mailbox": SUPPORT.id, "to": ANN, "subject": "Yarn", "msg": "Hello"}
FIRST = {"version": "a.1", "content": NEW}


@pytest.fixture(autouse=True)
def long_hold(monkeypatch):
    monkeypatch.setattr(api, "UNDO_MS", 3_600_000)


async def begin_answer(shop, mailbox=SUPPORT):
    await shop.receive(mailbox=mailbox, Message_ID=f"<{mailbox.id}@home>")
    name = await shop.customer(mailbox=mailbox)
    content = {"kind": "answer", "conversation": name, "to": ANN, "msg": "It ships today"}
    return name, {"version": "a.1", "content": content, "seen": {"seq": 1}}


async def state_after(shop, action, body=None):
    return (await shop.call(PATH + action, body, "anna"))["state"]


def reason_of(response):
    return json.loads(response.body).get("reason")


async def test_late_and_repeated_requests_change_nothing(tmp_path, db):
    async def read_status():
        return (await shop.store.read(case_entries.read_case, name)).status

    async with open_shop(tmp_path, database=db.url) as shop:
        name, first = await begin_answer(shop)
        saved = await shop.call(PATH, first, "anna")
        assert await shop.call(PATH, {"version": "b.1", "content": NEW}, "anna") == saved
        assert (await shop.ask(PATH, None, "root")).code == 404

        send = first | {"version": "a.2", "done": True}
        twins = [state_after(shop, "/send", send) for _ in range(2)]
        assert await asyncio.gather(*twins) == ["held", "held"]
        assert await read_status() == "done"
        undone = await shop.call(f"{PATH}/undo", {"version": "a.2"}, "anna")
        assert undone["content"] == saved["content"]
        assert await shop.call(f"{PATH}/send", send, "anna") == undone
        assert await read_status() != "done"

        again = first | {"version": "a.3", "replaces": [undone["version"]]}
        assert await state_after(shop, "/send", again) == "held"
        assert await state_after(shop, "/undo", {"version": "a.2"}) == "held"
        await shop.call(f"{HELD}/x", {"act": "deliver"}, "anna")
        for action in ("", "/send", "/undo", "/discard"):
            assert await state_after(shop, action, again | {"version": "a.4"}) == "sent"
        assert (await shop.texts())[1:] == ["It ships today"]
        stored = LetterTable.select(LetterTable.version, LetterTable.content)
        assert await shop.store.read(fetch_rows, stored) == [("a.3", None)]


async def test_one_of_two_answers_at_once_is_refused(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        _, send = await begin_answer(shop)
        agents = ("anna", "root")
        responses = await asyncio.gather(*(shop.ask(f"{PATH}/send", send, one) for one in agents))
        by_reason = dict(zip(map(reason_of, responses), agents, strict=True))
        assert set(by_reason) == {None, "answer"}

        await shop.call(f"{HELD}/x", {"act": "deliver"}, by_reason[None])
        slower = by_reason["answer"]
        assert error_of(await shop.ask(f"{PATH}/send", send, slower)) == (409, "unseen")
        send["seen"]["held"] = [name_answer("x", "It ships today")]
        assert (await shop.call(f"{PATH}/send", send, slower))["state"] == "held"


async def test_a_rewritten_answer_is_unseen_again(tmp_path):
    async with open_shop(tmp_path) as shop:
        _, send = await begin_answer(shop)
        await shop.call(f"{PATH}/send", send, "root")
        undone = await shop.call(f"{PATH}/undo", send, "root")
        again = send | {"version": "a.2", "replaces": [undone["version"]]}
        again["content"] = send["content"] | {"msg": "It is sold out"}
        await shop.call(f"{PATH}/send", again, "root")
        send["seen"]["held"] = [name_answer("x", "It ships today")]
        assert reason_of(await shop.ask(f"{PATH}/send", send, "anna")) == "answer"
        await shop.call(f"{HELD}/x", {"act": "deliver"}, "root")
        assert reason_of(await shop.ask(f"{PATH}/send", send, "anna")) == "answer"


async def test_an_own_answer_from_another_browser_is_unseen(tmp_path, db):
    async def try_sending(**seen):
        """Take an accepted letter back, so that it does not stop the next."""
        path = f"/api/drafts/{next(ids)}"
        response = await shop.ask(f"{path}/send", send | {"seen": {"seq": 1} | seen}, "anna")
        if response.code != 200:
            return reason_of(response)
        await shop.call(f"{path}/undo", {"version": "a.1"}, "anna")
        return "held"

    async def check_names():
        assert await try_sending(own={}) == "own_answer"
        assert await try_sending(own={"x": "laptop.1"}) == "own_answer"
        assert await try_sending(own={"x": "phone.1"}) == "held"
        assert await try_sending() == "held"

    ids = itertools.count()
    async with open_shop(tmp_path, database=db.url) as shop:
        _, send = await begin_answer(shop)
        await shop.call(f"{PATH}/send", send | {"version": "phone.1"}, "anna")
        await check_names()
        await shop.call(f"{HELD}/x", {"act": "deliver"}, "anna")
        await check_names()
        assert await try_sending(seq=2, own={}) == "held"


async def test_a_mailed_note_is_unseen(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.call("/api/team/accounts/sam", {"email": "sam@shop.example"})
        _, send = await begin_answer(shop)
        await shop.receive("No refund", From="sam@shop.example", In_Reply_To=f"<{SUPPORT.id}@home>")
        assert reason_of(await shop.ask(f"{PATH}/send", send, "anna")) == "note"


async def test_an_answer_needs_the_rows_of_other_people_seen(tmp_path):
    async def try_sending():
        return reason_of(await shop.ask(f"{PATH}/send", send, "anna"))

    async with open_shop(tmp_path) as shop:
        name, send = await begin_answer(shop)
        path = f"/api/conversations/{name}"
        send["seen"]["seq"] = 0
        assert await try_sending() == "mail"
        send["seen"]["seq"] = 1
        for route, body, reason in (
            ("entries", {"msg": "Wait"}, "note"),
            ("case", {"act": "take"}, "takeover"),
        ):
            added = await shop.call(f"{path}/{route}", body, "root")
            assert [await try_sending(), await try_sending()] == [reason, reason]
            send["seen"]["entry"] = added["entry"]["id"]
        await shop.call(f"{path}/entries", {"msg": "My own"}, "anna")
        assert await state_after(shop, "/send", send) == "held"


async def test_a_claim_does_not_outlast_undo(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.call(f"{PATH}/send", FIRST, "anna")
        claimed = await shop.store.write(scheduled.release, "anna", "x")
        undone = await shop.call(f"{PATH}/undo", FIRST, "anna")
        again = FIRST | {"version": "a.2", "replaces": [undone["version"]]}
        await shop.call(f"{PATH}/send", again, "anna")
        with pytest.raises(Refused, match="undone"):
            await shop.services.component(Letters).deliver(claimed)
        assert await state_after(shop, "") == "held"


@pytest.mark.parametrize("ending", ["cancel", "block", "expiry"])
async def test_a_letter_that_does_not_leave_is_a_draft_again(tmp_path, ending):
    def expire(transactions):
        with transactions.write():
            ScheduledMessageTable.update(is_held=True, due_at=1).execute(transactions.database)

    async with open_shop(tmp_path) as shop:
        name, _ = await begin_answer(shop)
        held = await shop.call(f"{PATH}/send", FIRST, "anna")
        if ending == "cancel":
            await shop.call(f"{HELD}/x", {"act": "cancel"}, "anna")
        elif ending == "block":
            await shop.call(f"/api/conversations/{name}/case", {"act": "block"}, "root")
            assert (await shop.ask(f"{HELD}/x", {"act": "deliver"}, "anna")).code == 403
        else:
            await shop.store.write(expire)
            await shop.services.chat.scheduled.recheck._work()
        assert await state_after(shop, "/send", FIRST) == "draft"
        (draft,) = (await shop.call("/api/drafts", who="anna"))["letters"]
        assert draft["content"] == held["content"]


async def test_both_routes_share_an_id(tmp_path):
    plain = NEW | {"clientId": "x"}
    async with open_shop(tmp_path) as shop:
        await shop.call("/api/letters", plain, "anna")
        assert await state_after(shop, "", FIRST) == "held"
        undone = await shop.call(f"{PATH}/undo", FIRST, "anna")
        assert undone["content"].items() >= NEW.items()
        assert error_of(await shop.ask("/api/letters", plain, "anna"))[1] == "client_id_reused"

        await shop.call(f"{PATH}/discard", {"version": "a.2"}, "root")
        assert (await shop.call(PATH, FIRST, "root"))["state"] == "discarded"
        assert error_of(await shop.ask("/api/letters", plain, "root"))[1] == "client_id_reused"


async def test_a_draft_is_shown_only_while_its_author_can_send_it(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        root = shop.here["root"]
        name, first = await begin_answer(shop)
        await shop.call(PATH, first, "anna")
        desk = await connected_at(await address_for(shop.url, root) + "&batch=1", root)
        case = f"/api/conversations/{name}/case"
        steps = [
            (case, {"act": "give", "team": SALES.team}, []),
            (case, {"act": "give", "to": "anna"}, ["anna"]),
            ("/api/team/accounts/anna", {"disabled": True}, []),
        ]
        for count, (path, body, authors) in enumerate(steps, 1):
            await shop.call(path, body, "root")
            listed = (await shop.call("/api/drafts", who="root"))["colleagues"]
            assert [one["user"] for one in listed] == authors
            await shop.node.jobs.run("check the authors of drafts")
            events = await desk.wait_for(Key.DRAFTS, count)
            assert [one["user"] for one in events[-1]["data"]["drafts"]] == authors
        await desk.close()


async def test_desks_learn_who_has_a_draft(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        anna = shop.here["anna"]
        desk = await connected_at(await address_for(shop.url, anna) + "&batch=1", anna)
        _, hidden = await begin_answer(shop, SALES)
        name, first = await begin_answer(shop)
        assert await state_after(shop, "", hidden) == "draft"
        assert (await shop.call("/api/drafts", who="sam"))["colleagues"] == []
        assert (await shop.ask(f"{PATH}/send", hidden | {"version": "a.2"}, "anna")).code == 404
        await shop.call(PATH, hidden, "sam")
        saved = await shop.call(PATH, first, "root")
        await shop.call(PATH, first | {"version": "a.2"}, "root")
        (listed,) = (await shop.call("/api/drafts", who="anna"))["colleagues"]
        assert listed.pop("conversation") == name
        assert (listed["user"], listed["since"]) == ("root", saved["startedAt"])
        await shop.call(f"{PATH}/discard", {"version": "a.3"}, "root")
        events = await desk.wait_for(Key.DRAFTS, 2)
        assert [one["data"]["drafts"] for one in events] == [[listed], []]
        await desk.close()


async def test_limits_and_masking(tmp_path, db, monkeypatch):
    monkeypatch.setattr(drafting, "MAX_DRAFTS", 1)
    async with open_shop(tmp_path, database=db.url, masking=Masking(card_numbers=True)) as shop:
        name, _ = await begin_answer(shop)
        card = dict.fromkeys(("to", "subject", "msg"), "4000056655665556")
        forward = {"kind": "forward", "conversation": name, "forwardedText": "да " * 66_000}
        await shop.call(PATH, FIRST | {"content": forward | card}, "anna")
        content = (await shop.call(PATH, who="anna"))["content"]
        assert {content[field] for field in card} == {"•••• 5556"}
        assert content["forwardedText"] == forward["forwardedText"]
        forward |= {"clientId": "f", "forward": (await shop.mails(name))[0]["id"], "to": ANN}
        await shop.call("/api/letters", forward, "anna")

        assert reason_of(await shop.ask("/api/drafts/y", FIRST, "anna")) == "too_many_drafts"
        assert (await shop.call("/api/drafts/y/send", FIRST, "anna"))["state"] == "held"
        assert (await shop.ask("/api/drafts/y.1", FIRST, "root")).code == 400
        for wrong in ({"msg": "a" * 200_001}, {"kind": "answer"}):
            assert (await shop.ask(PATH, FIRST | {"content": NEW | wrong}, "root")).code == 400


async def test_one_undo_stops_a_send_in_either_order(tmp_path):
    orders = [("/send", "/undo"), ("/undo", "/send"), ("", "/undo", "/send", "/undo")]
    send = {"version": "b.1", "replaces": ["a.1"], "content": NEW | {"msg": "Wrong"}}
    async with open_shop(tmp_path) as shop:
        for number, actions in enumerate(orders):
            for action in actions:
                body = send if action else FIRST
                record = await shop.call(f"{PATH}{number}{action}", body, "anna")
            assert (record["state"], record["content"]["msg"]) == ("draft", "Wrong")
        assert await shop.call(HELD, None, "anna") == []
        other = await shop.call(PATH, FIRST | {"version": "phone.1"}, "anna")
        assert await shop.call(f"{PATH}/undo", send, "anna") == other
