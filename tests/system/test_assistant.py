"""The official MCP client drives docs/assistant.py, started with the manual's configuration."""

import json
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

import pytest

from tests.features.email.intake.shop import ANN, EVE, SALES, TOM, open_shop, verified
from tests.features.email.reading.mails import file, multipart, part
from tests.support.client import eventually
from tests.support.scoped_tokens import scoped
from zmqchat.protocol.customer_profile import CustomerAttributes
from zmqchat.store.messages import customer_profile

pytestmark = pytest.mark.long

DOCS = Path(__file__).parents[2] / "docs"
MANUAL = (DOCS / "agents/assistant.md").read_text(encoding="utf-8")


async def make_client(shop, folder, **options):
    """Follow the manual, with this environment in place of a new one."""
    from mcp import Client, StdioServerParameters  # noqa: PLC0415 - it slows down collection

    shutil.copy(DOCS / "assistant.py", folder)
    (folder / "venv").symlink_to(sys.prefix)
    person = await scoped(shop.node, "laptop", *re.findall(r"--scope (\w+)", MANUAL), user="anna")
    config = re.search(r"```json(.*?)```", MANUAL, re.DOTALL)[1]
    config = config.replace("/home/anna/zmqchat", str(folder))
    config = config.replace("https://chat.example.com", shop.url)
    config = config.replace("YOUR_TOKEN", person.headers["Authorization"].split()[1])
    return Client(StdioServerParameters(**json.loads(config)["mcpServers"]["zmqchat"]), **options)


async def call(client, tool, **arguments):
    result = await client.call_tool(tool, arguments)
    assert not result.is_error, result.content
    return result.structured_content


async def refusal(client, tool, **arguments):
    result = await client.call_tool(tool, arguments)
    assert result.is_error
    return result.content[0].text


async def read_pages(client, tool, field, **arguments):
    pages = [await call(client, tool, **arguments)]
    while cursor := pages[-1]["next"]:
        pages.append(await call(client, tool, **arguments, cursor=cursor))
    return [page[field] for page in pages]


async def test_it_reads_what_the_agent_may_see_in_pages(tmp_path):
    async with open_shop(tmp_path) as shop, await make_client(shop, tmp_path) as client:
        tools = [tool.name for tool in (await client.list_tools()).tools]
        assert sorted(tools) == sorted(re.findall(r"^\| `(\w+)`", MANUAL, re.MULTILINE))
        await shop.receive(mailbox=SALES)
        hidden, chat = await shop.customer(mailbox=SALES), await shop.chat()
        long_text = "tent " * 500 + "end"
        for number in range(21):
            await shop.receive(From=f"customer@home{number}.example")
            await shop.call("/api/messages", {"msg": long_text}, "ann")
            await shop.call(f"/api/conversations/{chat}/entries", {"msg": f"Note {number}"})
        await shop.node.jobs.run("index messages")

        for first, second in (
            await read_pages(client, "list_conversations", "conversations"),
            await read_pages(client, "list_conversations", "conversations", tab="all"),
            await read_pages(client, "search", "matches", query="tent"),
        ):
            names = {row["conversation"] for row in first + second}
            assert (len(first), len(names), hidden in names) == (20, 22, False)
            assert all(0 < len(row["excerpt"]) <= 200 for row in first + second)
        latest, earlier = await read_pages(
            client, "read_conversation", "messages", conversation=chat
        )
        assert [one["seq"] for one in earlier + latest] == list(range(1, 23))
        assert (len(latest), len(latest[0]["text"]), latest[0]["next"]) == (20, 2000, 2000)
        parts = await read_pages(client, "read_message", "text", conversation=chat, seq=2)
        assert "".join(parts) == long_text
        latest, earlier = await read_pages(client, "read_notes", "notes", conversation=chat)
        assert (len(latest), [one["text"] for one in earlier]) == (20, ["Note 0"])

        assert "no message 99" in await refusal(client, "read_message", conversation=chat, seq=99)
        assert "not_found" in await refusal(client, "read_conversation", conversation="shop:4242")
        for tool in ("read_conversation", "read_notes"):
            assert "not_found" in await refusal(client, tool, conversation=hidden)
        assert "not_found" in await refusal(client, "leave_draft", conversation=hidden, text="Hi")


async def test_it_leaves_drafts_until_its_token_is_revoked(tmp_path):
    """This client uses the protocol's older revision, with a handshake."""
    async with (
        open_shop(tmp_path) as shop,
        await make_client(shop, tmp_path, mode="legacy") as client,
    ):
        await shop.receive()
        mail, chat = await shop.customer(), await shop.chat()
        for name, kind in [(mail, "draft"), (chat, "note")] * 2:
            left = await call(client, "leave_draft", conversation=name, text="Today")
            assert left["storedAs"] == kind
            assert len(await shop.history(name)) == 1
        (letter,) = (await shop.call("/api/drafts", who="anna"))["letters"]
        assert (letter["content"]["msg"], letter["content"]["program"]) == ("Today", "laptop")
        (note,) = (await call(client, "read_notes", conversation=chat))["notes"]
        assert note["author"].endswith("(API: laptop)")
        assert note["warnings"] == ["A program wrote it."]
        assert len((await call(client, "list_conversations"))["conversations"]) == 2

        await shop.call("/api/messages", {"receiver": chat, "msg": "Sent", "interim": True}, "faq")
        await shop.call("/api/messages", {"receiver": chat, "msg": "Today"}, "anna")
        messages = (await call(client, "read_conversation", conversation=chat))["messages"]
        assert [one["from"] for one in messages] == ["customer", "notice", "team"]

        discard = {"version": "desk.1", "replaces": [letter["version"]]}
        await shop.call(f"/api/drafts/{letter['id']}/discard", discard, "anna")
        assert "discarded" in await refusal(client, "leave_draft", conversation=mail, text="Today")
        (token,) = await shop.call("/api/me/tokens", who="anna")
        await shop.call(f"/api/tokens/{token['id']}/revoke", {}, "anna")
        assert "unauthenticated" in await refusal(client, "list_conversations")


async def test_it_gets_what_the_desk_shows_around_a_text(tmp_path):
    async with open_shop(tmp_path) as shop, await make_client(shop, tmp_path) as client:
        await shop.receive("My refund?\n\nOn Monday, Shop wrote:\n> We owe you", **verified())
        name = await shop.customer()
        key = await shop.sent_key(name, copies=(TOM,))
        await shop.reply(key, "Use my new account", Authentication_Results="mx; dmarc=fail")
        await shop.reply(key, "I agree", Cc=ANN, **verified(TOM))
        await shop.call(f"/api/customers/{name}/note", {"text": "Free shipping"})
        later = {"receiver": name, "msg": "Paid", "deliverAt": int(time.time() + 3600) * 1000}
        await shop.call("/api/messages", later, "anna")
        proven = CustomerAttributes(ANN, is_email_verified=True)  # an account that never chatted
        await shop.store.write(customer_profile.update, "shop:42", {"proven": proven})
        await shop.call("/api/customers/shop:42", {"fields": {"Plan": "gold"}})
        await shop.node.jobs.run("index messages")

        page = await call(client, "read_conversation", conversation=name)
        assert [one["from"] for one in page["messages"]] == ["customer", "unverified", "other"]
        own, forged, copied = page["messages"]
        assert (own["warnings"], own["mail"]["sender"]["address"]) == ([], ANN)
        assert "may be forged" in forged["warnings"][0]
        assert copied["warnings"] == ["The sender is not this conversation's customer."]
        assert "already scheduled" in page["warnings"][0]
        assert page["customer"]["note"]["text"] == "Free shipping"
        assert [one["fields"] for one in page["customer"]["otherRecords"]] == [{"Plan": "gold"}]
        assert (await call(client, "read_notes", conversation=name))["customer"] == page["customer"]
        assert await call(client, "read_message", conversation=name, seq=2) == forged
        folded = {"conversation": name, "folded": True}
        assert "We owe you" in (await call(client, "read_message", seq=1, **folded))["text"]
        assert "no folded text" in await refusal(client, "read_message", seq=2, **folded)

        chat = await shop.chat()
        await shop.call("/api/messages", {"msg": "Hi\U000e0070\U000e0061\U000e0079"}, "ann")
        assert (await call(client, "read_message", conversation=chat, seq=2))["text"] == "Hi\ufffd"
        await shop.node.jobs.run("index messages")
        (match,) = (await call(client, "search", query="account"))["matches"]
        assert "unverified" not in match
        matches = (await call(client, "search", query=ANN))["matches"]
        assert chat in [one["conversation"] for one in matches if one.get("unverified")]


async def test_it_gets_the_rarer_warnings(tmp_path):
    async with open_shop(tmp_path) as shop, await make_client(shop, tmp_path) as client:

        async def read(name):
            return await call(client, "read_conversation", conversation=name)

        chat = await shop.chat()
        page = await read(chat)
        assert page["warnings"] == page["customer"]["warnings"] == []
        await shop.reply(await shop.sent_key(chat), "My secret")
        assert "not verified the linked address" in (await read(chat))["warnings"][0]

        unchecked = await shop.customer()
        await shop.call(f"/api/customers/{unchecked}/note", {"text": "Free shipping"})
        assert "may be another person's" in (await read(unchecked))["customer"]["warnings"][0]

        forwarded = f"---------- Forwarded message ---------\nFrom: {ANN}\n\nRefund me"
        await shop.receive(forwarded, Subject="Fwd: Refund", **verified(TOM))
        (message,) = (await read(await shop.customer(TOM)))["messages"]
        assert message["warnings"] == ["It may pass on another person's words."]

        program = file(b"MZ\x90\0", "text/plain", "setup.exe")
        await shop.receive(multipart("mixed", part("See"), program), **verified(EVE))
        sender = await shop.customer(EVE)
        warnings = [one["warnings"] for one in (await read(sender))["messages"]]
        assert sorted(warnings) == [[], ["An attachment was not stored: file_type."]]

        for name in (chat, sender):
            await shop.call(f"/api/conversations/{name}/case", {"act": "block"})
            assert (await read(name))["customer"]["warnings"] == ["The customer is blocked."]


async def test_it_learns_that_an_answer_has_not_arrived(tmp_path):
    """The mailbox has no server for sending."""
    async with open_shop(tmp_path) as shop, await make_client(shop, tmp_path) as client:
        await shop.receive()
        name = await shop.customer()
        await shop.call("/api/messages", {"receiver": name, "msg": "Today"}, "anna")

        async def has_warning():
            message = await call(client, "read_message", conversation=name, seq=2)
            return "Delivery" in str(message["warnings"])

        await eventually(has_warning, True)


def test_it_names_a_missing_variable():
    argv = [sys.executable, DOCS / "assistant.py"]
    result = subprocess.run(argv, env={}, input="", capture_output=True, text=True, check=False)
    assert (result.returncode, result.stdout) == (1, "")
    assert result.stderr.startswith("ZMQCHAT_URL: expected")
