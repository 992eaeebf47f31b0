"""Several threads in one conversation."""

import pytest

from tests.features.email.answers.shop import ask_in_chat, inbox, open_shop
from zmqchat.config import Mail
from zmqchat.features.email.answers.reply_keys import rank_references
from zmqchat.features.email.answers.threads import to_subject
from zmqchat.features.email.intake.rules import list_left_out
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.store.channels import routes

BOB = "bob@home.example"


async def read_threads(shop):
    return (await shop.call("delivery"))["channel"]["threads"]


async def route_of(shop, receipt):
    seq = receipt["message"]["seq"]
    route = (await shop.store.read(routes.find_for_answers, shop.customer, [seq]))[seq]
    return route.subject, *route.copies


async def test_an_answer_takes_the_thread_that_it_quotes_or_names(tmp_path, mail_servers, db):
    settings = {"database": db.url}
    async with open_shop(tmp_path, mail_servers, settings, conversation_per="sender") as shop:
        first = await shop.question(subject="Gift")
        seen = (await read_threads(shop))[0]["replyRoute"]
        await shop.question(subject="Re: Gift", references=first["Message-ID"])
        await shop.question(subject="Tent", references=first["Message-ID"])
        await shop.call("channel", {"copies": [BOB]})
        assert await route_of(shop, await shop.answer(replyTo=1)) == ("Gift",)
        assert (await inbox(shop.ann))[0]["In-Reply-To"] == first["Message-ID"]
        threads = [(one["seqs"], one["unansweredSeq"]) for one in await read_threads(shop)]
        assert threads == [([1, 2, 4], None), ([3], 3)]
        assert await route_of(shop, await shop.answer("PS")) == ("Gift",)
        await shop.call("case", {"act": "done", "seq": 5, "seen": "anna"})
        assert (await read_threads(shop))[1]["unansweredSeq"] is None

        await shop.call("channel", {"copies": ["tom@home.example"], "replyRoute": seen})
        for fields, expected in (
            ({"replyTo": 4}, ("Gift", "tom@home.example")),
            ({"replyTo": 2}, ("Re: Gift",)),
            ({"replyRoute": seen}, ("Gift",)),
            ({"replyTo": 3}, ("Tent", BOB)),
            ({"replyRoute": 0}, ("Tent",)),
            ({}, ("Tent", BOB)),
        ):
            assert await route_of(shop, await shop.answer(**fields)) == expected
        await shop.question(from_="eve@home.example", subject="Other")
        assert await route_of(shop, await shop.answer(replyRoute=seen)) == ("Other",)


def test_a_removed_copy_stays_out_after_a_reply_to_an_earlier_mail():
    first = ReplyRoute(first_seq=1, question_seqs=(1,))
    second = ReplyRoute(first_seq=1, question_seqs=(2,), offered_copies=(BOB,))
    assert list_left_out(first, [first, second, first]) == (BOB,)


async def test_a_new_mail_does_not_change_a_scheduled_answer(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question(subject="Gift")
        await shop.answer(clientId="later", deliverAt=shop.services.clock.now_ms() + 3_600_000)
        mail = {"mailbox": "support", "to": shop.ann.address, "subject": "Sale", "msg": "Now"}
        await shop.call("/api/mails", mail | {"clientId": "new"})
        receipt = await shop.call("/api/messages/scheduled/later", {"act": "deliver"})
        assert await route_of(shop, receipt) == ("Gift",)


async def test_a_scheduled_answer_counts_for_its_thread(tmp_path, mail_servers, db):
    async def read_open():
        return [(one["subject"], one["unansweredSeq"]) for one in await read_threads(shop)]

    settings = {"database": db.url}
    async with open_shop(tmp_path, mail_servers, settings, conversation_per="sender") as shop:
        await shop.question(subject="Gift")
        await shop.question(subject="Tent")
        await shop.answer(clientId="later", replyTo=1, delayMs=3_600_000)
        assert (await shop.call("delivery"))["channel"]["scheduled"] == [
            {"clientId": "later", "to": shop.ann.address, "copies": [], "subject": "Gift"}
        ]
        assert await read_open() == [("Gift", None), ("Tent", 2)]
        await shop.call("/api/messages/scheduled/later", {"act": "cancel"})
        await shop.question(subject="Pegs")
        assert await read_open() == [("Pegs", 3), ("Gift", 1), ("Tent", 2)]


async def test_a_letter_answers_the_one_before(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, {"mail": Mail(after_s=0)}) as shop:
        await ask_in_chat(shop, shop.ann.address)
        await shop.await_states("sent")
        await inbox(shop.ann)  # Postfix may deliver two queued mails in either order
        await shop.answer("And the pegs.")
        await shop.await_states("sent", "sent")
        first, second = await inbox(shop.ann, 2)
        assert second["In-Reply-To"] == second["References"].split()[-1] == first["Message-ID"]
        own = rank_references([one.strip("<>") for one in second["References"].split()])[0]
        assert own.removeprefix("zr") in second["Message-ID"]

        path = f"/api/customers/{shop.customer}/contact"
        before = await shop.call(path, who="ann")
        await shop.receive(shop.ann.compose_reply(second, "Which pegs?"))
        assert before["mailedSeq"] == 3
        assert await shop.call(path, who="ann") == before  # the visitor may be a stranger


@pytest.mark.parametrize(
    ("received", "sent"),
    [
        ("*** SPAM *** Tent", "Re: Tent"),
        ("*****SPAM***** Re: [Spam] Tent", "Re: Tent"),
        ("Why is your mail marked [SPAM]?", "Re: Why is your mail marked [SPAM]?"),
    ],
)
def test_an_answer_does_not_repeat_the_tag_of_a_spam_filter(received, sent):
    assert to_subject(ReplyRoute(subject=received, references=("1@home.example",))) == sent
