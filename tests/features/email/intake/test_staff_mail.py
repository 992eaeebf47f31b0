"""Mail that the team writes in a mail program."""

from email.message import EmailMessage

import pytest
from msgspec.structs import replace

from tests.features.email.intake.shop import (
    ANN,
    PER_SENDER,
    SALES,
    SUPPORT,
    TOM,
    open_shop,
    verified,
)
from tests.features.email.reading.mails import mail
from tests.support.accounts import set_confirmed_email
from zmqchat.features.email.intake.staff_mail import find_own_key
from zmqchat.store.models import CaseEntryTable, ConversationTable, EventTable, fetch_rows
from zmqchat.store.models.incoming_mail import IncomingMailTable

SAM = "sam@shop.example"


def answer(parent="one", **changes):
    headers = {"From": SUPPORT.address, "To": ANN, "Message_ID": f"<{parent}@phone>"}
    headers |= {"Subject": "Re: My order", "In_Reply_To": f"<{parent}@home>"}
    return mail("Refunded.", **headers | changes)


async def column(shop, field):
    return [value for (value,) in await shop.store.read(fetch_rows, field.model.select(field))]


async def is_waiting(shop):
    (since,) = await column(shop, ConversationTable.waiting_since)
    return since is not None


@pytest.mark.parametrize("per", ["thread", "sender"])
async def test_an_answer_ends_only_the_wait_that_it_knows(tmp_path, per):
    box = replace(SUPPORT, conversation_per=per)
    async with open_shop(tmp_path, [box]) as shop:
        await shop.receive("Refund?", box, Message_ID="<one@home>")
        await shop.receive("And the stove?", box, Message_ID="<two@home>", References="<one@home>")
        assert await shop.intake.receive_sent(box, answer()) == "stored"
        assert await is_waiting(shop)
        assert await shop.intake.receive_sent(box, answer("two")) == "stored"
        assert not await is_waiting(shop)
        (customer,) = await column(shop, ConversationTable.customer)
        await shop.wait_for_states(customer, "sent", "sent")
        assert not await column(shop, EventTable.id)

        assert await shop.intake.receive_sent(box, answer()) == "duplicate"
        assert await shop.intake.receive(box, answer(**verified(box.address))) == "duplicate"
        assert await shop.intake.receive(box, answer()) == "set_aside"
        assert not await column(shop, CaseEntryTable.id)
        await shop.receive("When?", box, In_Reply_To="<two@phone>")
        assert await is_waiting(shop)


@pytest.mark.parametrize("order", [("one", "two"), ("two", "one")])
@pytest.mark.parametrize("mailbox", [SUPPORT, PER_SENDER], ids=["thread", "sender"])
async def test_each_thread_of_a_sender_needs_an_answer(tmp_path, order, mailbox):
    async with open_shop(tmp_path, [mailbox]) as shop:
        await shop.receive(Message_ID="<one@home>")
        await shop.receive(Message_ID="<two@home>", Subject="Invoice")
        for parent in order:
            assert any(await column(shop, ConversationTable.waiting_since))
            await shop.intake.receive_sent(mailbox, answer(parent))
        assert not any(await column(shop, ConversationTable.waiting_since))


async def test_other_sent_mail_is_not_stored(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.receive(Message_ID="<one@home>")
        for raw in (
            answer("unknown"),
            answer(To=TOM),
            answer(Auto_Submitted="auto-replied"),
            answer(Auto_Submitted="auto-generated"),
            answer(Message_ID=f"<zm.{'0' * 24}@shop.example>"),
            internal := answer(To=SALES.address),
        ):
            assert await shop.intake.receive_sent(SUPPORT, raw) == "ignored"
        assert len(await column(shop, IncomingMailTable.id)) == 1
        assert await is_waiting(shop)
        assert await shop.intake.receive(SALES, internal) == "stored"


async def test_an_agent_answers_only_on_proof(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.store.write(set_confirmed_email, "sam", SAM)
        await shop.receive(Message_ID="<one@home>", Cc=SAM)
        internal = answer(To=SUPPORT.address, Message_ID="<note@phone>", **verified(SAM))
        for raw in (answer(From=SAM), internal, internal):
            await shop.intake.receive(SUPPORT, raw)
        notes = [f"[from {SAM}, not verified]\n\nRefunded.", f"[from {SAM}]\n\nRefunded."]
        assert await column(shop, CaseEntryTable.msg) == notes
        assert await is_waiting(shop)

        letter = EmailMessage()
        for name, value in (verified(SAM) | {"To": ANN, "References": "<one@home>"}).items():
            letter[name.replace("_", "-")] = value
        letter.set_content("Attached.")
        letter.add_attachment("20 euros", filename="credit.txt")
        await shop.intake.receive(SUPPORT, bytes(letter))
        _, text, file = await shop.messages()
        assert (text.msg, text.agent.lower(), file.file.name) == ("Attached.", "sam", "credit.txt")
        assert not await is_waiting(shop)


async def test_mail_from_an_unconfirmed_address_is_a_note(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.call("/api/team/accounts/sam", {"email": SAM})
        await shop.receive("Refund?", Message_ID="<one@home>", Cc=SAM)
        assert await shop.intake.receive(SUPPORT, answer(**verified(SAM))) == "set_aside"
        assert await column(shop, CaseEntryTable.msg) == [f"[from {SAM}]\n\nRefunded."]
        assert len(await shop.messages()) == 1
        assert await is_waiting(shop)

        # The Sent folder proves that the mailbox has answered, but not who.
        sent = answer(From=SAM, Message_ID="<sent@phone>")
        assert await shop.intake.receive_sent(SUPPORT, sent) == "stored"
        assert (await shop.messages())[-1].agent == SUPPORT.address


@pytest.mark.parametrize("is_faster", [True, False])
async def test_a_bounced_answer_does_not_stand(tmp_path, is_faster):
    bounce = (
        "From: mailer-daemon@shop.example\nSubject: Undelivered Mail\n"
        "Content-Type: multipart/report; report-type=delivery-status; boundary=b\n\n"
        "--b\nContent-Type: message/delivery-status\n\nReporting-MTA: dns; mx\n\n"
        f"Final-Recipient: rfc822; {ANN}\nAction: failed\nStatus: 5.7.1\n\n"
        "--b\nContent-Type: text/rfc822-headers\n\nMessage-ID: <one@phone>\n\n--b--\n"
    )
    async with open_shop(tmp_path) as shop:
        await shop.receive(Message_ID="<one@home>")
        steps = [(shop.intake.receive, bounce.encode()), (shop.intake.receive_sent, answer())]
        for receive, raw in steps if is_faster else reversed(steps):
            await receive(SUPPORT, raw)
        assert await is_waiting(shop)
        await shop.wait_for_states(await shop.customer(), "refused")


def test_our_mail_is_recognised_without_its_message_id():
    key = "a" * 24
    reference, original = f"zr.{key}@shop.example", f"zm.{key}@shop.example"
    assert find_own_key("new@provider", [reference]) == key  # a new e-mail, or a forward
    assert find_own_key("new@provider", [reference, "one@home"]) == key
    assert find_own_key("addition@phone", [reference, original]) is None
    assert find_own_key("answer@phone", [reference, original, "one@home"]) is None


@pytest.mark.long
async def test_the_mail_behind_a_note_follows_a_handover(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        await shop.receive("Refund?", SALES, To=SALES.address, Message_ID="<one@home>")
        path = f"/api/conversations/{await shop.customer(ANN, SALES)}/case"
        await shop.intake.receive(SALES, answer(From=SALES.address, To=SALES.address))
        (entry,) = await shop.set_aside("sam")
        assert await shop.set_aside("anna") == []
        await shop.call(path, {"act": "give", "team": "sales"})
        assert await shop.set_aside("sam") == []
        assert (await shop.ask(f"/api/set-aside/{entry['id']}/original", who="anna")).code == 200
