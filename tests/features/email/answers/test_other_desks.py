"""A sender that tags its Reply-To writes for one contact per tag."""

import pytest

from tests.features.email.answers.shop import inbox, open_shop
from tests.features.email.intake.shop import TOM, verified
from tests.features.email.intake.threads import open_threads, put
from zmqchat.features.email.answers import sent_mails
from zmqchat.features.email.reading.mail import FailedRecipient, Mail, MailKind, MailReport

pytestmark = pytest.mark.long

DESK = "help@desk.example"


def tag(number, address=DESK):
    return address.replace("@", f"+{number}@")


async def points_to(shop, name, other):
    return other in str(await shop.call(f"/api/conversations/{name}/references"))


async def test_the_answer_and_its_bounce_belong_to_the_tagged_address(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, conversation_per="thread") as shop:
        used, unused = (tag(number, shop.ann.address) for number in range(2))
        await shop.question(reply_to=used)
        await shop.answer()
        assert [one["To"] for one in await inbox(shop.ann)] == [used]

        for address, seqs in ((used, [2]), (unused, None)):
            report = MailReport(recipients=(FailedRecipient(address, "5.1.1"),))
            bounce = Mail(identity="", kind=MailKind.BOUNCE, report=report)
            mailbox = shop.services.config.mailboxes[0].id
            sent = await shop.store.read(sent_mails.find_bounced, mailbox, bounce, 0)
            assert (sent and list(sent.attempts)) == seqs


@pytest.mark.parametrize("first", [tag(1), DESK])
@pytest.mark.parametrize("proof", ["references", "key"])
async def test_another_tag_starts_its_own_thread_with_a_pointer(tmp_path, first, proof):
    async with open_threads(tmp_path) as shop:
        name = await put(shop, "Tent", Reply_To=first, Message_ID="<t@x>", **verified(DESK))
        key = await shop.sent_key(name, first) if proof == "key" else ""
        headers = verified(DESK) | ({} if key else {"In_Reply_To": "<t@x>"})

        other = await put(shop, "Re: Tent", key, Reply_To=tag(2), **headers)

        assert other not in (name, None)
        assert ((await shop.route(name)).to, (await shop.route(other)).to) == (first, tag(2))
        assert await points_to(shop, name, other)
        assert await shop.linked(other) == []
        assert await put(shop, "Re: Tent", key, Reply_To=first, **headers) == name


async def test_a_copy_does_not_change_the_tag(tmp_path):
    async with open_threads(tmp_path) as shop:
        name = await put(
            shop, "Tent", Reply_To=tag(1), Cc=TOM, Message_ID="<t@x>", **verified(DESK)
        )
        headers = {"From": TOM, "Reply_To": tag(2, TOM), "Cc": tag(1), "In_Reply_To": "<t@x>"}
        assert await put(shop, "Re: Tent", **headers) == name
        assert (await shop.route(name)).to == tag(1)


async def test_a_contact_with_a_tag_keeps_its_thread(tmp_path):
    async with open_threads(tmp_path) as shop:
        name = await put(shop, "Tent", From=tag(1))
        key = await shop.sent_key(name, tag(1))
        assert await put(shop, "Re: Tent", key, From=DESK, Reply_To=tag(1)) == name


async def test_a_thread_keeps_its_tag_under_the_form_rule(tmp_path):
    async with open_threads(tmp_path) as shop:
        name = await put(shop, "Tent", Reply_To=tag(1), **verified(DESK))
        key = await shop.sent_key(name, tag(1))
        await shop.call("/api/mailboxes/support/sender-rules", {"sender": DESK, "action": "form"})
        assert await put(shop, "Re: Tent", key, Reply_To=tag(1), **verified(DESK)) == name
        assert (await shop.route(name)).to == tag(1)


async def test_a_subject_alone_joins_no_thread_with_a_tag(tmp_path):
    async with open_threads(tmp_path) as shop:
        name = await put(shop, "Tent", Reply_To=tag(1), **verified(DESK))
        assert await put(shop, "Re: Tent", **verified(DESK)) not in (name, None)
