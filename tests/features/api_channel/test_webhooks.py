"""What a bridge receives, and what its responses and reports mean."""

from datetime import UTC, datetime, timedelta

import pytest

from tests.features.api_channel.bridged import ANN, PDF, bridged
from tests.support.client import until
from tests.support.messengers.service import Fault, Response
from zmqchat.client import BridgeUser, FailureReason
from zmqchat.features.api_channel.responses import check_response
from zmqchat.features.messengers.interface import errors
from zmqchat.features.messengers.interface.parts import AnswerPart
from zmqchat.outbound.http import HttpResponse


async def test_answers_fit_the_declared_capabilities(tmp_path):
    declared = {"max_text": "100", "max_buttons": "2", "file_types": "image/*, application/pdf"}
    async with bridged(tmp_path, declared | {"window_hours": "２４", "quota": "٩"}) as shop:
        ann, sentence = await shop.question(), "word " * 15 + "end."
        can = (await shop.delivery(ann))["channel"]["capabilities"]
        assert (can["windowS"], can["quota"], can["edits"]) == (86_400, 9, False)
        await shop.answer(ann, "**Yes**", formatted=True, replyTo=1, buttons=["A", "B"])
        await shop.answer(ann, f"{sentence} {sentence}")
        await shop.answer(ann, "Your bill", file=await shop.upload(ann))
        await shop.wait_for_states(ann, "sent", "sent", "sent")
        assert shop.mock.texts(1) == ["Yes", sentence, sentence, "Your bill"]
        first, *_, last = shop.mock.shown
        assert (first.quoted_id, first.buttons) == ("m1", ("A", "B"))
        assert last.file == ("bill.pdf", "application/pdf", PDF)
        await shop.bridge.send(ANN, "m2", "Why?", reply_to=last.outside_id)
        assert (await shop.history(ann))[-1]["replyTo"] == 4


async def test_edits_and_withdrawals_follow(tmp_path):
    async with bridged(tmp_path, {"edits": "true", "formatting": "true"}) as shop:
        ann = await shop.question()
        await shop.answer(ann, "**A**", formatted=True, generated=True)
        await shop.wait_for_states(ann, "sent")
        path = f"/api/conversations/{ann}/messages/2"
        await shop.call(path, {"act": "edit", "msg": "B", "formatted": False})
        await shop.events(2)
        await shop.call(path, {"act": "withdraw"})
        events = await shop.events(3)
        assert [(one["kind"], one["text"], one["formatted"]) for one in events] == [
            ("answer", "**A**", True),
            ("edited", "B", False),
            ("withdrawn", "", False),
        ]
        assert len({one["id"] for one in events}) == 3
        assert [one.get("generated") for one in events] == [True, True, None]
        assert len({(one["answerId"], one["userId"]) for one in events}) == 1


@pytest.mark.parametrize(("act", "kind"), [("edit", "edited"), ("withdraw", "withdrawn")])
async def test_a_change_follows_an_unconfirmed_answer(tmp_path, act, kind):
    async with bridged(tmp_path, {"edits": "true"}) as shop:
        ann = await shop.question()
        shop.mock.faults.append(Fault.NO_RESPONSE)
        await shop.answer(ann, "A")
        events = await shop.events(1)
        change = {"act": act, "msg": "B" if act == "edit" else None}
        await shop.call(f"/api/conversations/{ann}/messages/2", change)
        await until("the change", lambda: events[-1]["kind"] == kind, lambda: events)
        assert events[-1]["answerId"] == events[0]["answerId"]
        assert shop.mock.texts(1) == ["A"]


async def test_each_change_has_one_id_in_all_attempts(tmp_path):
    async with bridged(tmp_path, {"edits": "true"}) as shop:
        ann = await shop.question()
        await shop.answer(ann, "A")
        await shop.wait_for_states(ann, "sent")
        for count, text in enumerate("BAB", 2):
            await shop.call(f"/api/conversations/{ann}/messages/2", {"act": "edit", "msg": text})
            events = await shop.events(count)
        assert len({one["id"] for one in events}) == 4
        part = AnswerPart(events[0]["answerId"], events[0]["userId"], "C", version=9)
        for _ in range(2):
            await shop.messenger.edit(part.id, part)
            await shop.messenger.withdraw(part.id, part.address)
        assert len({one["id"] for one in await shop.events(8)}) == 6


async def test_an_unconfirmed_answer_is_repeated_in_order(tmp_path):
    async with bridged(tmp_path) as shop:
        ann = await shop.question()
        shop.mock.faults += [Fault.NO_RESPONSE, Fault.REJECTED]
        for text in "abc":
            await shop.answer(ann, text)
        await shop.wait_for_states(ann, "sent", "refused", "sent")
        assert [one["text"] for one in shop.mock.events] == list("aabc")
        assert shop.mock.texts(1) == ["a", "c"]


async def test_a_customer_whose_answers_crash_the_bridge_blocks_no_other(tmp_path):
    async with bridged(tmp_path) as shop:
        ann, ben = await shop.question(), await shop.question(BridgeUser("user-2"))
        mock, respond = shop.mock, shop.mock.respond
        mock.respond = lambda one: Response(status=500) if b"Crash" in one.body else respond(one)
        await shop.answer(ann, "Crash")
        await until("an attempt", lambda: any(b"Crash" in one.body for one in mock.requests), list)
        await shop.answer(ben, "Hi")
        await shop.wait_for_states(ben, "sent")


async def test_reports_in_any_order(tmp_path):
    async with bridged(tmp_path) as shop:
        ann = await shop.question()
        for text in "ab":
            await shop.answer(ann, text)
        first, second = (one["answerId"] for one in await shop.events(2))
        for state in ("read", "delivered"):
            await shop.bridge.report(first, state)
        await shop.bridge.report(second, "failed", FailureReason.NO_SUCH_ADDRESS)
        await shop.bridge.report("0" * 32, "read")
        await shop.wait_for_states(ann, "read", "no_such_address")


async def test_no_answer_leaves_after_the_window_or_a_block(tmp_path):
    async with bridged(tmp_path, {"window_hours": "1"}) as shop:
        ann, earlier = await shop.question(), datetime.now(UTC) - timedelta(hours=2)
        ben = (await shop.bridge.send(BridgeUser("ben"), "m1", "Hi", time=earlier)).conversation
        await shop.bridge.report_block(ANN)
        await shop.bridge.report_block(ANN, blocked=False, time=earlier)
        for customer, reason in ((ann, "blocked"), (ben, "window_closed")):
            await shop.answer(customer, "Hi")
            await shop.wait_for_states(customer, reason)
        assert shop.mock.events == []


async def test_the_connection_test_names_the_problem(tmp_path):
    async with bridged(tmp_path) as shop:
        assert (await shop.test())["ok"]
        shop.mock.secrets = {"secret": "whsec_" + "A" * 32}
        assert (await shop.test())["problem"] == "signature"
        for status in (302, 404, 422, 500):
            shop.mock.outage = Response(b"private", status)
            result = await shop.test()
            assert result["problem"] == "response"
            assert result["detail"] == f"the webhook responded with status {status}"


@pytest.mark.parametrize(
    ("status", "text", "error", "details"),
    [
        (429, "7", errors.TooFastError, {"wait_s": 7}),
        (429, "soon", errors.TooFastError, {"wait_s": 1}),
        (429, "999999", errors.TooFastError, {"wait_s": 3600}),
        (413, "", errors.RejectedError, {"reason": "too_large"}),
        (422, '{"reason": "blocked"}', errors.RejectedError, {"reason": "blocked"}),
        (422, '{"reason": "other"}', errors.RejectedError, {"reason": "refused"}),
        (422, "<html>", errors.RejectedError, {"reason": "refused"}),
        (400, "", errors.OutageError, {}),
        (503, "", errors.OutageError, {}),
        (504, "", errors.UnconfirmedError, {}),
    ],
)
def test_responses(status, text, error, details):
    headers = {"retry-after": text}
    with pytest.raises(error) as raised:
        check_response(HttpResponse(status, headers, text.encode(), is_truncated=False))
    assert vars(raised.value).items() >= details.items()
