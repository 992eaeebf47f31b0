"""A shared mailbox in a tenant with Microsoft's defaults. The mock of Graph delivers to Postfix."""

import contextlib
import random
import re
import time

import pytest

from tests.features.email.accounts.graph import refusal
from tests.features.email.accounts.microsoft import GRAPH_SERVER, Microsoft
from tests.features.email.accounts.shop import CARD, sign_in_by_code
from tests.features.email.answers.shop import AnsweringShop, inbox
from tests.settings.admin import Admin
from tests.support.client import eventually, until
from tests.support.jobs import SENDERS, keep_running
from tests.support.mail_servers.folders import add_folder
from tests.web.world import world
from zmqchat.config import Mail
from zmqchat.features.email.answers import channel
from zmqchat.features.email.intake.staff_mail import find_own_key
from zmqchat.features.email.mailboxes import reader, sent_folder
from zmqchat.features.email.reading.parsing import parse_mail
from zmqchat.outbound import event_sender, gate
from zmqchat.outbound.mail.graph import GraphSender
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.sent_copies import SentCopyTable

pytestmark = pytest.mark.long

ALIAS, PERSON = "trade@brand.example", "greta@shop.example"


@pytest.fixture
def open_shop(tmp_path, mail_servers, monkeypatch):
    monkeypatch.setattr(channel, "GATHER_MS", 1)
    monkeypatch.setattr(event_sender, "MIN_DELAY_MS", 50)
    monkeypatch.setattr(gate, "FIRST_PAUSE_S", 0.01)
    keep_running(SENDERS, "record undeliverable answers")
    account = mail_servers.account("support")

    @contextlib.asynccontextmanager
    async def start(*, is_read=False, **changes):
        with Microsoft() as microsoft:
            microsoft.host(account, mail_servers, PERSON)
            changes |= {"client_id": microsoft.CLIENT_ID, "smtp_server": GRAPH_SERVER}
            changes |= {"enabled": False} if is_read else {"imap_server": None}
            async with world(tmp_path, {"mail": Mail(**microsoft.settings)}) as here:
                admin = Admin(here.node, here["root"])
                await admin.change(CARD, account.card(**changes))
                assert (await sign_in_by_code(admin))["state"] == "done"
                yield AnsweringShop(here, account, mail_servers.account("ann")), microsoft.graph

    return start


async def write(shop, **fields):
    body = {"clientId": "letter", "conversation": shop.customer, "msg": "Grüße!"}
    await shop.call("/api/letters", body | fields)
    await shop.call("/api/messages/scheduled/letter", {"act": "deliver"})


async def run_test(shop):
    result = await shop.call("/api/mailboxes/support/test", {}, "root")
    return [(one["step"], one["problem"], one["fix"]) for one in result["steps"] if one["problem"]]


async def test_the_connection_test_needs_access_to_a_shared_mailbox(open_shop):
    async with open_shop(is_read=True) as (shop, graph):
        assert await run_test(shop) == []
        assert graph.sent_items[0] == (shop.account.address, [shop.account.address])
        graph.faults["sendMail"] = refusal(403, "ErrorSendAsDenied")
        assert await run_test(shop) == [("send", "not_connected", None)]
        graph.shared.clear()
        assert await run_test(shop) == [("send", "credentials", None)]


async def test_mail_to_the_team_is_recognised_without_its_custom_headers(open_shop):
    async with open_shop() as (shop, _):
        assert (await shop.call("/api/mail/test", {"to": shop.ann.address}, "root"))["ok"]
        (ours,) = await inbox(shop.ann)
        assert "X-Zmqchat-Mail" not in ours
        assert parse_mail(ours.as_bytes()).is_team_mail


async def test_a_personal_account(open_shop):
    async with open_shop(tenant="consumers") as (shop, graph):
        graph.user = shop.account.address
        assert await run_test(shop) == []
        await shop.question()
        await shop.answer()
        await shop.await_states("sent")
        assert graph.requests == [("POST", "/v1.0/me/sendMail")]


@pytest.mark.parametrize("sizes", [[10], [10, 3_050_000, 7_000_000]], ids=["direct", "draft"])
async def test_a_letter_keeps_its_thread_copies_and_files(open_shop, mail_servers, sizes):
    ben, books = mail_servers.account("ben").address, mail_servers.account("books").address
    files = {f"Größe {size}.pdf": random.randbytes(size) for size in sizes}
    async with open_shop() as (shop, graph):
        question = await shop.question()
        uploads = [await shop.upload(*one) for one in files.items()]
        await write(shop, cc=[ben], bcc=[books], files=uploads)
        (ours,) = await inbox(shop.ann)

        assert {one.get_filename(): one.get_content() for one in ours.iter_attachments()} == files
        assert "Grüße!" in ours.get_body().get_content()
        assert (ours["In-Reply-To"], ours["Cc"]) == (question["Message-ID"], ben)
        assert ours["From"].addresses[0].addr_spec == shop.account.address
        assert books not in str(ours.items())
        owner = PERSON if len(sizes) > 1 else shop.account.address
        assert graph.sent_items == [(owner, [shop.ann.address, ben, books])]
        # The reader of the Sent folder recognises it.
        assert find_own_key(ours["Message-ID"], re.findall("<(.+?)>", ours["References"]))


@pytest.mark.parametrize("is_draft", [False, True])
async def test_the_sent_folder_gets_one_copy(open_shop, monkeypatch, is_draft):
    monkeypatch.setattr(reader, "SENT_IDLE_S", 0.05)
    monkeypatch.setattr(sent_folder, "FILING_DELAY_MS", 0 if is_draft else 3_600_000)
    keep_running(SENDERS, "read the mailboxes")
    async with open_shop(is_read=True, sent_folder=True, since="2020-01-01") as (shop, _):
        sent = add_folder(shop.account, "Sent Items")
        copies = SentCopyTable.select(SentCopyTable.id)
        await Admin(shop.node, shop.here["root"]).change(CARD, {"enabled": True})
        await shop.question()
        await shop.answer(file=await shop.upload("plan.pdf", bytes(1_600_000 if is_draft else 10)))
        await shop.await_states("sent")
        if not is_draft:  # Microsoft files a draft in the mailbox of the user instead
            assert await shop.store.read(fetch_rows, copies)
            sent.put(*await inbox(shop.ann))
        await eventually(lambda: shop.store.read(fetch_rows, copies), lambda rows: not rows)
        assert len(sent.files()) == 1


@pytest.mark.parametrize("is_allowed", [True, False])
async def test_an_alias_is_used_if_it_is_allowed(open_shop, is_allowed):
    async with open_shop(aliases=[ALIAS]) as (shop, graph):
        graph.shared |= {ALIAS} if is_allowed else set()
        await shop.question()
        await write(shop, alias=ALIAS)
        (sent,) = (await shop.await_states("sent"))["sent"]
        assert sent["sender"] == (ALIAS if is_allowed else shop.account.address)
        assert len(graph.sent_items) == 1


@pytest.mark.parametrize(
    ("action", "response", "state"),
    [
        ("sendMail", refusal(503, "ErrorServerBusy", {"Retry-After": "0"}), "sent"),
        ("sendMail", refusal(400, "ErrorInvalidRecipients"), "failed no_such_address"),
        ("sendMail", (504, b"<html>"), "unknown"),
        ("sendMail", (200, b""), "unknown"),
        ("sendMail", None, "unknown"),
        ("messages", refusal(404, "MailboxNotEnabledForRESTAPI"), "failed refused"),
        ("upload", None, "sent"),
        ("send", refusal(400, "ErrorMessageSizeExceeded"), "failed too_large"),
        ("send", None, "unknown"),
    ],
)
async def test_only_what_has_not_left_is_retried(open_shop, action, response, state):
    async with open_shop() as (shop, graph):
        await shop.question()
        graph.faults[action] = response
        content = bytes(10 if action == "sendMail" else 3_200_000)
        await shop.answer(file=await shop.upload("plan.pdf", content))
        await shop.await_states(state)
        assert (graph.faults, len(graph.sent_items)) == ({}, state == "sent")
        assert bool(graph.drafts) == ((action, state) == ("send", "unknown"))


async def test_an_answer_can_be_withdrawn_while_its_file_is_uploaded(open_shop, monkeypatch):
    attach = GraphSender._attach

    async def withdraw_and_attach(*arguments):
        await shop.call("messages/2", {"act": "withdraw"})
        await attach(*arguments)

    monkeypatch.setattr(GraphSender, "_attach", withdraw_and_attach)
    async with open_shop() as (shop, graph):
        await shop.question()
        await shop.answer(file=await shop.upload("plan.pdf", bytes(1_600_000)))
        await until(
            "the deletion",
            lambda: graph.requests and not graph.drafts and graph.requests[-1][0] == "DELETE",
            lambda: graph.requests,
        )
        assert graph.sent_items == []


async def test_throttling_and_an_expired_token_only_delay_an_answer(open_shop):
    async with open_shop() as (shop, graph):
        await shop.question()
        graph.faults["sendMail"] = refusal(429, "ApplicationThrottled", {"Retry-After": "2"})
        started = time.monotonic()
        await shop.answer()
        await shop.await_states("sent")
        assert time.monotonic() - started >= 2

        graph.tokens.clear()
        await shop.answer()
        await shop.await_states("sent", "sent")
        assert (len(graph.requests), len(graph.sent_items)) == (4, 2)
