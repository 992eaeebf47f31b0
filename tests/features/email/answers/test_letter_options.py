"""The signature, quote, subject, sender and blind copies of an e-mail."""

import json
import secrets

import pytest

from tests.features.email.answers.shop import inbox, open_shop
from tests.features.email.model.sink import Sink
from tests.features.privacy.copies import places
from tests.support.accounts import data_of
from tests.support.client import eventually
from tests.support.mail_servers.accounts import text_of
from tests.web.teams import configure
from zmqchat.i18n.translator import Translator
from zmqchat.outbound.mail.answer_mail import describe_signature
from zmqchat.outbound.mail.templates import Branding
from zmqchat.store.channels import addresses
from zmqchat.store.models import FileChunkTable, FileTable

pytestmark = pytest.mark.long

ALIAS = "trade@brand.example"
OUTLOOK = "From: Shop <support@shop.example>\nSent: 4 May 2026 10:00\nTo: Ann\nSubject: Tent\n\n"


async def write(shop, msg="It ships today.", **fields):
    client_id = secrets.token_hex(8)
    body = {"clientId": client_id, "conversation": shop.customer, "msg": msg}
    await shop.call("/api/letters", body | fields)
    await shop.call(f"/api/messages/scheduled/{client_id}", {"act": "deliver"})


async def read_defaults(shop, query=""):
    return await shop.call(f"/api/letter-defaults?conversation={shop.customer}{query}")


async def list_bell(shop):
    return [one["reason"] for one in await shop.call("/api/notifications") if one["kind"] == "note"]


def lines_of(mail):
    return list(filter(None, text_of(mail).splitlines()))


@pytest.mark.parametrize(
    ("template", "agent", "expected"),
    [
        ("", "Ben", "Ben\nWool"),
        ("{agent}, Yarn\n{other}", "Ben", "Ben, Yarn\n{other}"),
        ("{agent}, Yarn", None, "Yarn"),
        ("Regards\n{agent}\nYarn | {agent}", None, "Regards\nYarn"),
    ],
)
def test_a_signature_names_the_agent_if_there_is_one(template, agent, expected):
    assert describe_signature(template, agent, Branding("Wool"), Translator("en")) == expected


async def test_the_agent_sees_the_signature_and_quote_that_are_sent(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, signature="{agent} <b>\n4 Mill Lane") as shop:
        first = await shop.question()
        text = f"Card 4111 1111 1111 1111 <i>\nI used shop+{'a' * 24}@shop.example"
        text += f"\nhttps://shop.example/wp-login.php?action=rp&key={'k' * 20}&login=ann"
        headers = {"to": shop.account.address, "from_": f"Ann Lee <{shop.ann.address}>"}
        await shop.receive(shop.ann.compose_reply(first, text, files={"a.exe": b"MZ\0"}, **headers))
        await configure(shop.here, "masking/-", card_numbers=True)  # after the mail was stored
        shown = await read_defaults(shop)
        heading, quote = shown["quote"]["heading"], shown["quote"]["text"].splitlines()
        assert heading.startswith("Ann Lee wrote on 2")
        assert "4111" not in quote[0]
        assert quote[1:] == ["I used shop@shop.example", "[link removed]"]
        assert (await read_defaults(shop, "&seq=1"))["quote"]["text"] == "Where is my tent?"

        await write(shop)
        (ours,) = await inbox(shop.ann)
        signed = ["It ships today.", *shown["signature"].splitlines()]
        assert lines_of(ours) == [*signed, heading, *(f"> {line}" for line in quote)]
        page = ours.get_body(("html",)).get_content()
        assert not any(tag in page for tag in ("<b>", "<i>"))

        await write(shop, quote=False)
        await shop.answer()
        assert [lines_of(one) for one in (await inbox(shop.ann, 3))[1:]] == [signed, signed]

        for content in (None, f"Thanks!\n\n{OUTLOOK}{text_of(ours)}"):
            reply = shop.ann.compose_reply(ours, "Thanks!")
            reply.set_content(content or text_of(reply))
            await shop.receive(reply)
            assert (await shop.stored_messages(shop.customer))[-1].msg == "Thanks!"


async def test_a_forwarded_text_follows_the_signature(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, signature="Wool") as shop:
        await shop.question()
        mill, (mail,) = mail_servers.account("mill"), await shop.call("mails")
        await write(shop, "Do you know?", forward=mail["id"], to=mill.address)
        (ours,), shown = await inbox(mill), await read_defaults(shop, "&seq=1")
        heading = [*(f"> {line}" for line in shown["quote"]["heading"].splitlines()), ">"]
        assert [*map(str.strip, lines_of(ours))] == [
            "Do you know?",
            "Wool",
            *heading,
            "> Where is my tent?",
        ]
        assert ours["Subject"] == shown["subject"] == "Fwd: Question"
        assert heading[:2] == ["> ----- Forwarded message -----", f"> From: {shop.ann.address}"]
        assert shop.ann.address not in str(ours.items())


async def test_a_reply_to_a_changed_subject_stays_in_its_thread(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, conversation_per="thread") as shop:
        await shop.question()
        await write(shop, subject="Order 4177")
        (ours,) = await inbox(shop.ann)
        assert ours["Subject"] == "Order 4177"
        assert (await read_defaults(shop))["subject"] == "Re: Order 4177"
        await shop.receive(shop.ann.compose_reply(ours, "And the pegs?"))
        assert (await shop.stored_messages(shop.customer))[-1].msg == "And the pegs?"


async def test_answers_leave_from_the_address_that_was_written_to(tmp_path, mail_servers):
    async with open_shop(
        tmp_path, mail_servers, aliases=[ALIAS], plus_addressing=True, conversation_per="sender"
    ) as shop:
        main = shop.account.address
        await shop.question(cc=ALIAS)
        assert (await read_defaults(shop))["sender"] == main
        await shop.receive(shop.ann.compose(ALIAS.replace("@", "+x@").upper(), "Ten more?"))
        shown = await read_defaults(shop)
        assert (shown["sender"], shown["senders"]) == (ALIAS, [main, ALIAS])
        await write(shop)
        (ours,) = await inbox(shop.ann)
        assert (ours["From"].addresses[0].addr_spec, ours["Reply-To"]) == (ALIAS, None)
        await write(shop, alias=main)
        assert main in (await inbox(shop.ann, 2))[1]["From"]


class StrictSink(Sink):
    """A provider that does not allow the alias as a sender."""

    async def handle_DATA(self, server, session, envelope):  # noqa: N802 - aiosmtpd's name
        if ALIAS.encode() in envelope.content:
            return "554 5.2.252 SendAsDenied"
        return await super().handle_DATA(server, session, envelope)


async def test_the_main_address_replaces_a_refused_alias(tmp_path, mail_servers):
    with StrictSink() as sink:
        server = {"smtp_server": f"127.0.0.1:{sink.port}", "smtp_security": "none"}
        async with open_shop(tmp_path, mail_servers, aliases=[ALIAS], **server) as shop:
            await shop.question()
            await shop.receive(shop.ann.compose(ALIAS, "Ten more?"))
            await shop.answer()
            (sent,) = (await shop.await_states("sent"))["sent"]
            assert (sent["sender"], len(sink.sent)) == (shop.account.address, 1)


async def test_only_the_team_learns_of_blind_copies(tmp_path, mail_servers, db):
    async with open_shop(tmp_path, mail_servers, {"database": db.url}) as shop:
        await shop.question()
        books = mail_servers.account("books")
        blind = [books.address, "nobody@home.example", "refused@home.example"]
        await write(shop, bcc=blind)
        (ours,), (copy,) = await inbox(shop.ann), await inbox(books)
        await shop.receive((await inbox(shop.account))[0])
        (sent,) = (await shop.await_states("sent"))["sent"]
        assert (sent["blindCopies"], list(sent["failedCopies"])) == (blind, blind[1:])
        assert await list_bell(shop) == ["copy_failed"] * 2
        assert await shop.call("/api/letter-recipients") == [shop.ann.address, books.address]

        await shop.answer(replyTo=2)
        assert (await shop.await_states("sent", "sent"))["sent"][1]["blindCopies"] == []
        await shop.receive(books.compose_reply(copy, "Booked."))
        download = await shop.ask(f"/api/customers/{shop.customer}/export", who="root")
        seen = str(ours) + download.body.decode() + json.dumps(await shop.call("person"))
        assert download.code == 200
        assert not [one for one in (*blind, "Booked", "blind") if one in seen]

        (own,) = await shop.store.read(addresses.find_all, books.address)
        await eventually(  # on a busy machine, it takes several requests
            lambda: shop.ask(
                f"/api/customers/{own.customer}/erasure", {"confirm": "erase"}, "root"
            ),
            lambda got: got.code != 503 and data_of(got)["done"],
        )
        assert not places(db, books.address)


async def test_a_shared_bounce_does_not_reveal_a_blind_copy(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question(from_="nobody@home.example")
        await write(shop, bcc=["unknown@home.example"])
        await shop.await_states("sent")
        (bounce,) = await inbox(shop.account)
        assert "unknown@" in str(bounce)
        await shop.receive(bounce)
        await shop.await_states("failed no_such_address")
        download = await shop.ask(f"/api/customers/{shop.customer}/export", who="root")
        assert (download.code, b"unknown@" in download.body) == (200, False)


@pytest.mark.parametrize("is_named", [True, False])
async def test_a_bounce_from_where_a_copy_was_forwarded(tmp_path, mail_servers, is_named):
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question()
        books = mail_servers.account("books").address
        await write(shop, bcc=[books])
        await shop.await_states("sent")
        (ours,), trace = await inbox(shop.ann), f"Delivered-To: {books}\n" * is_named
        bounce = (
            "From: mailer-daemon@home.example\nSubject: Undelivered Mail\n"
            "Content-Type: multipart/report; report-type=delivery-status; boundary=b\n\n"
            "--b\nContent-Type: message/delivery-status\n\n"
            "Final-Recipient: rfc822; old@else.example\nAction: failed\nStatus: 5.1.1\n\n"
            "--b\nContent-Type: text/rfc822-headers\n\n"
            f"{trace}Message-ID: {ours['Message-ID']}\n\n--b--\n"
        )
        await shop.receive(bounce.encode())
        overview = await shop.await_states("sent" if is_named else "failed no_such_address")
        assert (books in overview["sent"][0]["failedCopies"]) == is_named
        assert await shop.is_waiting() != is_named


async def test_a_bounced_forward_wakes_its_source(tmp_path, mail_servers, db):
    async with open_shop(tmp_path, mail_servers, {"database": db.url}) as shop:
        await shop.question()
        await write(shop)
        await shop.await_states("sent")
        path = f"/api/conversations/{shop.customer}"
        await shop.call(f"{path}/case", {"act": "snooze"})
        await write(shop, "See below.", forwardSeq=2, to="nobody@home.example", subject="PO 7731")
        await shop.receive((await inbox(shop.account))[0])
        assert await shop.is_waiting()
        assert await list_bell(shop) == ["forward_failed"]
        forward, failure = await shop.call(f"{path}/references")
        assert (forward["forwardedSeq"], failure["reason"]) == (2, "forward_failed")
        assert await shop.call("/api/letter-recipients") == [shop.ann.address]
        found = json.loads((await shop.ask("/api/search?q=po+7731")).body)["customers"]
        assert [one["user"] for one in found] == [forward["conversation"]]


async def test_a_signature_is_not_repeated_and_can_be_removed(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, signature="Regards\nWool\n\nMill Lane") as shop:
        await shop.question()
        await write(shop, "Yes.\n\nRegards \n\n**Wool**", formatted=True, quote=False)
        await write(shop, "Yes.\nRegards\nWool\nMill Lane", quote=False)
        await write(shop, "Best Regards", quote=False)
        await write(shop, "Yes.", quote=False, signature=False)
        mails = await inbox(shop.ann, 4)
        assert [" ".join(text_of(one).split()) for one in mails] == [
            "Yes. Regards Wool Mill Lane",
            "Yes. Regards Wool Mill Lane",
            "Best Regards Regards Wool Mill Lane",
            "Yes.",
        ]
        pages = [one.get_body(("html",)).get_content() for one in mails]
        assert [page.count("Wool") for page in pages] == [1, 1, 1, 0]


async def test_the_defaults_name_the_route_and_who_knows_the_mail(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question(cc="Tom@home.example")
        first = await read_defaults(shop)
        await shop.call("channel", {"copies": ["new@mill.example"]})
        shown = await read_defaults(shop)
        assert (shown["to"], shown["cc"]) == (shop.ann.address, ["new@mill.example"])
        assert shown["readers"] == [shop.ann.address, "tom@home.example"]
        assert shown["startsQuoted"]
        assert await read_defaults(shop, f"&replyRoute={first['replyRoute']}") == first


async def test_a_forward_offers_what_it_leaves_out(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        first = await shop.question()
        order = f"2 mats, card 4111 1111 1111 1111, shop+{'a' * 24}@shop.example"
        reply = shop.ann.compose_reply(first, "", to=shop.account.address)
        page = (
            '<p>Cancel this.<img src="cid:a"><img src="cid:b" width=16></p>'
            '<p style="display:none">unseen</p>'
            f"<p>On 4 May 2026 at 10:00, Shop wrote:</p><blockquote>{order}</blockquote>"
        )
        reply.set_content(page, subtype="html")
        picture = {"cid": "<a>", "filename": "error.gif", "disposition": "inline"}
        reply.add_related(b"GIF89a\1\0\1\0\0\0\0;", "image", "gif", **picture)
        icon = picture | {"cid": "<b>", "filename": "icon.gif"}
        reply.add_related(b"GIF89a\2\0\2\0\0\0\0;", "image", "gif", **icon)
        reply.add_attachment(b"%PDF-1.4\n", "application", "pdf", filename="order.pdf")
        await shop.receive(reply)
        await configure(shop.here, "masking/-", card_numbers=True)
        mail = (await shop.call("mails"))[-1]
        shown = await read_defaults(shop, f"&forward={mail['id']}")
        files = {one["name"]: one["isFolded"] for one in shown["files"]}
        assert files == {"error.gif": False, "icon.gif": True, "order.pdf": False}
        assert "2 mats" not in shown["quote"]["text"]
        assert "2 mats" in shown["foldedText"]
        assert not any(word in shown["foldedText"] for word in ("4111", "aaaa", "unseen"))
        assert (shown["hasHiddenText"], shown["hasUnreadText"]) == (True, False)


async def test_a_forward_names_what_it_cannot_include(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, conversation_per="sender") as shop:
        await shop.question()
        await write(shop)
        await shop.await_states("sent")
        assert (await read_defaults(shop, "&seq=2"))["foldedText"] == "> Where is my tent?"
        text = "\n".join(f"Line {number} of a very long list" for number in range(12_000))
        attached = {"setup.exe": b"MZ\x90\x00" * 9, "log.txt": b"1"}
        await shop.receive(shop.ann.compose(shop.account.address, text, files=attached))
        shown = await read_defaults(shop, "&seq=3")
        assert shown["missingFiles"] == ["setup.exe"]
        assert (shown["hasHiddenText"], shown["hasUnreadText"]) == (False, True)
        assert [one["isDeleted"] for one in shown["files"]] == [False]
        await shop.store.write(lambda one: FileChunkTable.delete().execute(one.database))
        await shop.store.write(lambda one: FileTable.delete().execute(one.database))
        assert (await read_defaults(shop, "&seq=3"))["files"][0]["isDeleted"]
