"""Answers to e-mails, through a real mail server."""

import base64

import pytest

from tests.features.email.answers.shop import ask_in_chat, inbox, open_shop
from tests.support.accounts import error_of
from tests.support.mail_servers.accounts import text_of
from zmqchat.config import Mail
from zmqchat.features.email.answers import channel
from zmqchat.features.email.answers.origin import MailboxOrigin
from zmqchat.protocol.delivery import DeliveryState
from zmqchat.store.messages import customer_profile, mail_limit
from zmqchat.store.messages.delivery_states import DeliveryResult, record

INDEX = base64.b64encode(bytes([1, 220, *range(20)])).decode()


async def test_an_answer_is_a_complete_threaded_reply_without_links(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, plus_addressing=True) as shop:
        question = await shop.question(subject="Größe", references="<a@b>", thread_index=INDEX)
        file = await shop.upload("label.pdf", b"%PDF-1")
        await shop.answer("**Today.** " + "word " * 3000 + "End.", formatted=True)
        await shop.answer("", file=file)
        overview = await shop.await_states("sent", "sent")
        (mail,) = await inbox(shop.ann)

        assert (mail["Subject"], mail["In-Reply-To"]) == ("Re: Größe", question["Message-ID"])
        root, own, parent = mail["References"].split()
        assert (root, parent) == ("<a@b>", question["Message-ID"])
        key = mail["Reply-To"].addresses[0].username.partition("+")[2]
        names = [mail[header].addresses[0].display_name for header in ("From", "Reply-To")]
        assert names[0] == names[1] != ""
        assert key in own
        assert key in mail["Message-ID"]
        assert base64.b64decode(mail["Thread-Index"])[:-5] == base64.b64decode(INDEX)
        assert not {"Auto-Submitted", "List-Unsubscribe", "X-Zmqchat-Mail"} & set(mail)
        html = mail.get_body(("html",)).get_content()
        assert ">Today.</" in html
        assert "End." in text_of(mail)
        assert shop.here.url not in text_of(mail) + html
        assert [part.get_content() for part in mail.iter_attachments()] == [b"%PDF-1"]
        assert (
            [sent["seqs"] for sent in overview["sent"]] == [overview["channel"]["seqs"]] == [[2, 3]]
        )
        assert overview["mail"]["queued"] == []
        assert error_of(await shop.ask("messages/2", {"act": "withdraw"}))[1] == "not_editable"


async def test_files_are_spread_over_mails_or_fail(tmp_path, mail_servers, monkeypatch):
    monkeypatch.setattr(channel, "MAX_ATTACHED_BYTES", 10)
    monkeypatch.setattr(channel, "MAX_FILE_BYTES", 20)
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question()
        for file in [await shop.upload("a.pdf", b"x" * size) for size in (21, 15, 5, 5)]:
            await shop.answer("", file=file)
        await shop.await_states("failed too_large", "sent", "sent", "sent")
        assert sorted(len([*m.iter_attachments()]) for m in await inbox(shop.ann, 2)) == [1, 2]
        assert await shop.is_waiting()  # although later answers were sent


async def test_a_bounce_fails_only_its_own_attempt(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question(from_="nobody@home.example")
        await shop.answer()
        await shop.await_states("sent")
        (bounce,) = await inbox(shop.account)
        await shop.receive(bounce)
        await shop.await_states("failed no_such_address")
        assert await shop.is_waiting()

        await shop.call("delivery", {"again": True})
        await shop.await_states("sent")
        bounce.replace_header("Message-ID", "<repeated@home.example>")
        await shop.receive(bounce)
        await shop.await_states("sent")
        assert not await shop.is_waiting()


async def test_copies_are_chosen_by_the_agent_and_fail_alone(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        tom, bad = mail_servers.account("tom"), ["nobody@home.example", "refused@home.example"]
        await shop.question(cc=tom.address)
        assert (await shop.call("delivery"))["channel"]["copies"] == []
        own = shop.account.address.replace("@", "+x@")
        for copies in ([own], [""], ["a@b.example\nBcc: c@d.example"], [tom.address] * 11):
            assert (await shop.ask("channel", {"copies": copies})).code == 400
        assert (await shop.ask("channel", {"active": False})).code == 400

        await shop.call("channel", {"copies": [tom.address.upper(), *bad]})
        await shop.answer()
        assert (await inbox(tom))[0]["Cc"] == ", ".join([tom.address, *bad])
        await shop.receive((await inbox(shop.account))[0])
        (sent,) = (await shop.await_states("sent"))["sent"]
        assert list(sent["failedCopies"]) == bad
        assert not await shop.is_waiting()


@pytest.mark.parametrize(
    ("sender", "changes", "state"),
    [
        ("refused@home.example", {}, "failed no_such_address"),
        ("ann@home.example", {"smtp_server": None}, "failed channel_off"),
    ],
)
async def test_an_answer_that_cannot_leave_fails(tmp_path, mail_servers, sender, changes, state):
    async with open_shop(tmp_path, mail_servers, **changes) as shop:
        await shop.question(from_=sender)
        await shop.answer()
        assert (await shop.await_states(state))["sent"] == []
        assert await shop.is_waiting()
        await shop.call("messages/2", {"act": "edit", "msg": "Tomorrow."})
        assert (await shop.call("delivery"))["mail"]["queued"] == []  # never as a letter


async def test_an_answer_outlasts_an_outage(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question()
        mail_servers.postfix.kill()
        await shop.answer()
        await shop.await_states("queued unavailable")
        await shop.services.outbound.mailer.fail_abandoned()
        mail_servers.postfix.start()
        await shop.await_states("sent")
        assert len(await inbox(shop.ann)) == 1


async def test_limits_end_a_loop(tmp_path, mail_servers, monkeypatch):
    monkeypatch.setattr(mail_limit, "MAX_AUTOMATIC_PER_DAY", 1)
    monkeypatch.setattr(mail_limit, "MAX_PER_HOUR", 2)
    async with open_shop(tmp_path, mail_servers) as shop:
        states = ["sent", "failed too_many"] * 2
        first = await shop.question()
        for count, who in enumerate(("faq", "faq", "anna", "anna"), 1):
            await shop.question(subject="Re: Question", references=first["Message-ID"])
            await shop.answer(who=who)
            await shop.await_states(*states[:count])
            assert await shop.is_waiting() == (count % 2 == 0)
        assert {mail["Auto-Submitted"] for mail in await inbox(shop.ann, 2)} == {
            "auto-replied",
            None,
        }


async def test_an_agent_writes_first(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        body = {"mailbox": "support", "to": shop.ann.address, "subject": "Your\ntent", "msg": "Hi"}
        body["clientId"] = "1"
        for bad in ({"to": "ann"}, {"to": shop.account.address}, {"subject": " "}, {"msg": ""}):
            assert (await shop.ask("/api/mails", body | bad)).code == 400
        shop.customer = (await shop.call("/api/mails", body))["conversation"]
        assert await shop.call("/api/mails", body) == {"conversation": shop.customer}
        await shop.await_states("sent")
        await shop.answer()
        first, second = await inbox(shop.ann, 2)
        assert first["Subject"] == second["Subject"] == "Your tent"
        assert first["References"].split()[-1] == second["References"].split()[-1]
        await shop.receive(shop.ann.compose_reply(first, "Which one?"))
        assert await shop.is_waiting()


async def test_from_the_chat_to_e_mail_and_back(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, {"mail": Mail(after_s=0)}) as shop:
        await ask_in_chat(shop, shop.ann.address)
        (letter,) = await inbox(shop.ann)
        assert "You can reply" in text_of(letter)
        key = customer_profile.entered_address_key(shop.store.name_hash, shop.ann.address)
        await shop.store.write(customer_profile.verify_email, shop.customer, key)

        await shop.receive(shop.ann.compose_reply(letter, "And the pegs?"))
        assert error_of(await shop.ask("messages/3", {"act": "withdraw"}, "ann"))[0] == 409
        await shop.answer()
        overview = await shop.await_states("sent", "sent")
        assert [sent["isReply"] for sent in overview["sent"]] == [False, True]
        assert "#open=" not in text_of((await inbox(shop.ann, 2))[1])

        await shop.answer("Anything else?")  # it has no link by which to read the failed one
        await shop.await_states("sent", "sent", "sent")
        failure = DeliveryResult(4, DeliveryState.FAILED, "too_large", attempt=1)
        await shop.store.write(record, shop.customer, "email", [failure])
        assert await shop.is_waiting()

        await shop.call("/api/messages", {"msg": "Here again"}, "ann")
        assert not (await shop.call("delivery"))["channel"]["active"]
        for active in (True, False, False, True):
            assert (await shop.call("channel", {"active": active}))["channel"]["active"] is active


async def test_a_failed_repetition_of_a_letter_keeps_its_key(tmp_path, mail_servers, monkeypatch):
    """A node that was frozen can fail with a letter that another one has sent meanwhile."""
    send = MailboxOrigin.send

    async def lose_connection(_build):
        raise ConnectionResetError

    async def send_twice(origin, *arguments):
        result = await send(origin, *arguments)
        origin._record = lose_connection
        assert not (await send(origin, *arguments)).reply.ok
        return result

    monkeypatch.setattr(MailboxOrigin, "send", send_twice)
    async with open_shop(tmp_path, mail_servers, {"mail": Mail(after_s=0)}) as shop:
        await ask_in_chat(shop, shop.ann.address)
        await shop.await_states("sent")
        (letter,) = await inbox(shop.ann)
        await shop.receive(shop.ann.compose_reply(letter, "And the pegs?"))
        assert len((await shop.call("person"))["linked"]) == 1


async def test_a_letter_bounces_and_never_goes_to_the_shop(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, {"mail": Mail(after_s=0)}) as shop:
        await ask_in_chat(shop, "nobody@home.example")
        await shop.receive((await inbox(shop.account))[0])
        await shop.await_states("failed no_such_address")
        assert await shop.is_waiting()
        await shop.call(f"/api/customers/{shop.customer}", {"email": shop.account.address}, "ann")
        await shop.await_states("failed refused")


async def test_buttons_are_mailed_as_a_list(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question()
        await shop.answer("Which size?", buttons=["Small", "<b>Large"])
        await shop.await_states("sent")
        (mail,) = await inbox(shop.ann)
    assert {"• Small", "• <b>Large"} <= set(text_of(mail).splitlines())
    assert "• &lt;b&gt;Large" in mail.get_body(("html",)).get_content()
