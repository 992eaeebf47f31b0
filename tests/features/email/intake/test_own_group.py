"""Behind the shop's own group, the author is the sender in every decision."""

import pytest
from msgspec.structs import replace

from tests.features.email.intake.shop import ANN, SUPPORT, TOM, open_shop, verified
from tests.features.email.intake.threads import THREADS, put
from tests.features.email.reading.mails import mail
from zmqchat.features.email.answers.own_addresses import OwnAddresses
from zmqchat.features.email.reading.mail import MailAddress, MailProblem
from zmqchat.features.email.reading.parsing import describe_unread, parse_mail

GROUP = SUPPORT.address
AUTHOR = f"Ann Lee <{ANN}>"
GROUPS = OwnAddresses([GROUP, "hilfe@laden.example", "tents@gmail.com"]).to_groups()
WAYS = {
    "google": {"X_Google_Group_Id": "17", "X_Original_From": AUTHOR, "Reply_To": AUTHOR},
    "mailman": {"Reply_To": AUTHOR},
    "mailman, replies to the list": {"Reply_To": GROUP, "Cc": AUTHOR},
}
each_way = pytest.mark.parametrize("way", WAYS.values(), ids=WAYS)


def through(group=GROUP, name="Ann Lee via Support", **headers):
    """Return the headers of a mail whose From the group has replaced and signed."""
    listed = {"To": group, "List_Post": f"<mailto:{group}>", "Precedence": "list"}
    return verified(group) | listed | {"From": f'"{name}" <{group}>'} | headers


def parse(headers):
    return parse_mail(mail(**headers), groups=GROUPS)


@each_way
def test_the_author_is_restored_but_not_verified(way):
    raw = mail(**through(**way))
    unread = describe_unread(raw, MailProblem.TOO_LARGE, groups=GROUPS)
    for one in (parse_mail(raw, groups=GROUPS), unread):
        assert (one.sender, one.kind) == (MailAddress(ANN, "Ann Lee"), "message")
        assert (one.sender_check.dmarc, one.is_automated, one.stops_bots) == ("", True, False)


@pytest.mark.parametrize(
    ("group", "is_own"),
    [
        ("hilfe@laden.example", True),
        ("all@lists.shop.example", True),
        ("tents@gmail.com", True),
        ("club@gmail.com", False),
        ("all@workshop.example", False),
    ],
)
def test_only_the_shops_group_counts(group, is_own):
    parsed = parse(through(group, X_Original_From=AUTHOR))
    assert (parsed.sender.address, parsed.kind) == ((ANN, "message") if is_own else (group, "list"))


@pytest.mark.parametrize(
    ("headers", "sender"),
    [
        (through(X_Original_Sender=ANN), ANN),
        (through(X_Original_From="nobody", Reply_To=ANN), ANN),
        (through(name="Ann Lee über Hilfe", Reply_To=f"{TOM}, {AUTHOR}"), ANN),
        (through(name="ann--- via Support", Reply_To=GROUP, Cc=f"{TOM}, {ANN}"), ANN),
        (through(Reply_To=AUTHOR, Cc=f"Ann Lee <{TOM}>"), ANN),
        (through(Reply_To="team@agency.example", Cc=AUTHOR), ANN),
        (through(Reply_To=AUTHOR, X_Mailman_Version="2.1.39", X_Original_From=TOM), ANN),
        (through(Reply_To=GROUP, Cc=TOM), GROUP),
        (through(name="Ann Lee", Reply_To=AUTHOR), GROUP),  # a form
        (through(name="Shop", X_Original_Sender="desk@shop.example"), GROUP),
    ],
)
def test_where_the_author_is_found(headers, sender):
    assert parse(headers).sender.address == sender


@pytest.mark.parametrize(
    ("sender", "dmarc"), [(ANN, "pass"), ("mia@shop.example", ""), (GROUP, "")]
)
def test_only_a_result_that_the_group_cannot_cause_counts(sender, dmarc):
    assert parse(through() | verified(sender)).sender_check.dmarc == dmarc


def test_an_outsider_cannot_appoint_a_group():
    forged = {"X_Google_Group_Id": "1", "Delivered_To": "x@evil.example", "X_Original_From": AUTHOR}
    assert parse(through("g@evil.example", **forged)).sender.address == "g@evil.example"


def test_a_failed_check_of_the_group_counts_for_the_author():
    headers = through(X_Original_From=AUTHOR)
    parsed = parse({name: text.replace("=pass", "=fail") for name, text in headers.items()})
    assert (parsed.sender.address, parsed.sender_check.dmarc) == (ANN, "fail")


@each_way
@pytest.mark.parametrize("mode", ["thread", "sender"])
async def test_her_reply_joins_until_she_is_blocked(tmp_path, way, mode):
    box = replace(THREADS, conversation_per=mode)
    async with open_shop(tmp_path, mailboxes=[box]) as shop:
        tent = await put(shop, "Tent", mailbox=box, **through(**way))
        key = await shop.sent_key(tent)
        assert await put(shop, "Re: Tent", key, box, **through(**way)) == tent
        mails = await shop.mails(tent)
        assert [(one["sender"]["address"], one["verified"]) for one in mails] == [(ANN, False)] * 2
        await shop.call(f"/api/conversations/{tent}/case", {"act": "block"})
        assert await put(shop, "Re: Tent", key, box, **through(**way)) is None
        assert [one["reason"] for one in await shop.set_aside()] == ["blocked"]
        assert await put(shop, "Pegs", mailbox=box, **through(X_Original_From=TOM))


async def test_the_group_links_nobody_and_starts_no_loop(tmp_path):
    async with open_shop(tmp_path, mailboxes=[THREADS]) as shop:
        tent = await put(shop, "Tent", **through(X_Original_From=AUTHOR))
        key = await shop.sent_key(tent)
        assert await put(shop, "Re: Tent", key, **through(X_Original_From=TOM)) not in (tent, None)
        assert await shop.linked(tent) == []
        ours = through(name="Shop", To=ANN, Reply_To=f"Shop <support+{key}@shop.example>")
        absence = through(X_Original_From=AUTHOR, Auto_Submitted="auto-replied")
        for headers in (ours, absence):
            assert await put(shop, "Re: Tent", key, **headers) is None
        assert {one["reason"] for one in await shop.set_aside()} == {"own", "auto-reply"}
