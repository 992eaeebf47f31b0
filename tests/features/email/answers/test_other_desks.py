"""A help desk that tags its Reply-To is one contact, and gets its tags back."""

import pytest

from tests.features.email.answers.shop import inbox, open_shop
from tests.features.email.intake.shop import TOM, verified
from tests.features.email.intake.threads import open_threads, put
from zmqchat.features.email.answers import sent_mails
from zmqchat.features.email.reading.mail import FailedRecipient, Mail, MailKind, MailReport
from zmqchat.store.db import nodes

pytestmark = pytest.mark.long

DESK = "help@desk.example"


def tag(number, address=DESK):
    return address.replace("@", f"+{number}@")


async def test_each_answer_goes_to_the_tag_of_its_mail(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, conversation_per="thread") as shop:
        first, second, unused = (tag(number, shop.ann.address) for number in range(3))
        await shop.question(reply_to=first)
        await shop.answer()
        (ours,) = await inbox(shop.ann)
        await shop.receive(shop.ann.compose_reply(ours, "And the pegs?", reply_to=second))
        await shop.answer()
        assert {one["To"] for one in await inbox(shop.ann, 2)} == {first, second}

        for address, seqs in ((first, [2]), (unused, None)):
            report = MailReport(recipients=(FailedRecipient(address, "5.1.1"),))
            bounce = Mail(identity="", kind=MailKind.BOUNCE, report=report)
            mailbox = shop.services.config.mailboxes[0].id
            sent = await shop.store.read(sent_mails.find_bounced, mailbox, bounce, 0)
            assert (sent and list(sent.attempts)) == seqs


async def test_neither_a_copy_nor_a_forger_changes_the_tag(tmp_path):
    async with open_threads(tmp_path) as shop:
        name = await put(
            shop, "Tent", Reply_To=tag(1), Cc=TOM, Message_ID="<t@x>", **verified(DESK)
        )
        assert (await shop.route(name)).offered_copies == ()
        assert not (await shop.mails(name))[0].get("suggested")
        for headers in ({"From": TOM, "Cc": tag(1)}, {"From": DESK, "Reply_To": tag(2)}):
            assert await put(shop, "Re: Tent", In_Reply_To="<t@x>", **headers) == name
            route = await shop.route(name)
            assert (route.to, route.tagged_to) == (DESK, tag(1))
        assert await put(shop, "Re: Tent", Reply_To=tag(3), **verified(DESK)) != name


async def test_a_contact_with_a_tag_keeps_its_thread(tmp_path):
    async with open_threads(tmp_path) as shop:
        name = await put(shop, "Tent", From=tag(1))
        key = await shop.sent_key(name, tag(1))
        assert await put(shop, "Re: Tent", key, From=DESK, Reply_To=tag(1)) == name


async def test_a_thread_keeps_its_tag_without_references_and_under_the_form_rule(tmp_path):
    async with open_threads(tmp_path) as shop:
        name = await put(shop, "Tent", Reply_To=tag(1), **verified(DESK))
        key = await shop.sent_key(name, DESK)
        assert await put(shop, "Re: Tent", key, From=DESK, Reply_To=tag(2)) == name
        assert (await shop.route(name)).tagged_to == tag(1)

        await shop.call("/api/mailboxes/support/sender-rules", {"sender": DESK, "action": "form"})
        assert await put(shop, "Re: Tent", key, Reply_To=tag(1), **verified(DESK)) == name
        assert (await shop.route(name)).tagged_to == tag(1)


async def test_a_subject_alone_joins_no_thread_with_a_tag(tmp_path):
    async with open_threads(tmp_path) as shop:
        name = await put(shop, "Tent", Reply_To=tag(1), **verified(DESK))
        assert await put(shop, "Re: Tent", **verified(DESK)) not in (name, None)


async def test_the_tagged_address_is_the_contact_while_an_old_node_runs(tmp_path, monkeypatch):
    monkeypatch.setattr(nodes, "FEATURE_LEVEL", nodes.FeatureLevel.RELEASE_0_7.value)
    async with open_threads(tmp_path) as shop:
        name = await put(shop, "Tent", Reply_To=tag(1), **verified(DESK))
        assert (await shop.route(name)).to == tag(1)
