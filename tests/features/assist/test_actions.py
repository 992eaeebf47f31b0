"""What the actions send to the model, and what they return."""

import asyncio
import contextlib
import json

import msgspec
import pytest

from tests.features.assist.connected_model import session
from tests.features.email.intake.shop import ANN, SUPPORT, open_shop, verified
from tests.support.aborting import aborted_post
from tests.support.accounts import error_of
from tests.support.client import eventually
from tests.support.language_models.mock import MockModel
from tests.web.example_requests import rows_of
from tests.web.teams import configure, start_conversation
from zmqchat.config.sections.assist import AssistConfig
from zmqchat.features.assist import endpoint, prompts
from zmqchat.features.assist.sources import MAX_SOURCES
from zmqchat.features.assist.translation import MAX_TEXT_CHARS
from zmqchat.protocol.customer_profile import Visit
from zmqchat.store.channels import addresses
from zmqchat.store.messages import customer_profile

pytestmark = pytest.mark.long

ENGLISH = {"language": "en"}
ANSWER = {"text": "It costs 49.90", "agentLanguage": "en"}
BODIES = {
    "translation": ENGLISH | {"seq": 1},
    "answer": ANSWER,
    "draft": ENGLISH,
    "summary": ENGLISH,
}
THREADS = msgspec.structs.replace(SUPPORT, conversation_per="thread")


def replying(language="de", **texts):
    """Reply by the first word of the instructions; by default, repeat the text."""

    def reply(body):
        system, user = (message["content"] for message in body["messages"])
        if system == prompts.NAME_LANGUAGE:
            return language and {"language": language}
        return texts.get(system.split()[0].lower(), user)

    return reply


@contextlib.asynccontextmanager
async def assisted(folder, context=32_768):
    with MockModel(context) as mock:
        mock.reply = replying()
        async with open_shop(folder, [THREADS], assist=AssistConfig(**mock.config)) as shop:
            await shop.call("/api/assist/test", {})
            yield shop, mock, f"/api/conversations/{shop.here['ann'].user}"


async def ask(shop, text):
    return await shop.call("/api/messages", {"msg": text, "route": {"team": "sales"}}, "ann")


async def answer(shop, text, **options):
    message = {"msg": text, "receiver": shop.here["ann"].user} | options
    return await shop.call("/api/messages", message, "anna")


async def run_all(shop, path, seq=1):
    for action, body in (BODIES | {"translation": ENGLISH | {"seq": seq}}).items():
        await shop.call(f"{path}/assist/{action}", body, "anna")


def reason_of(response):
    return json.loads(response.body)["data"]["reason"]


async def test_only_the_current_topic_reaches_the_model_and_nothing_is_stored(tmp_path):
    async with assisted(tmp_path) as (shop, mock, path):
        await ask(shop, "MARKER of an old topic")
        await shop.call(f"{path}/case", {"act": "done", "seq": 1})
        await ask(shop, "Where is my tent?")
        await answer(shop, "MARKER withdrawn")
        await shop.call(f"{path}/messages/3", {"act": "withdraw"}, "anna")
        await answer(shop, "MARKER edited")
        await shop.call(f"{path}/messages/4", {"act": "edit", "msg": "I will check"}, "anna")
        await start_conversation(shop.here, "ann", "sales")
        await answer(shop, "MARKER scheduled", delayMs=600_000)
        await answer(shop, "MARKER held", holdMs=60_000)
        await shop.call(f"{path}/entries", {"msg": "MARKER note about the tent"})
        await shop.call(
            "/api/messages", {"msg": "MARKER tent", "route": {"team": "support"}}, "ben"
        )
        await shop.call("/api/messages", {"msg": "MARKER linked tent"}, "carl")
        await shop.call(f"{path}/person", {"act": "link", "conversation": shop.here["carl"].user})
        await shop.call(
            "/api/replies", {"name": "tent", "texts": {"en": "A tent ships in 3 days."}}
        )
        before = await asyncio.to_thread(rows_of, shop.here)

        await run_all(shop, path, seq=2)
        withdrawn = await shop.ask(f"{path}/assist/translation", ENGLISH | {"seq": 3})

        assert error_of(withdrawn) == (404, "not_found")
        sent = "\n".join(mock.prompts)
        assert "MARKER" not in sent
        assert "Customer: Where is my tent?\nAgent: I will check\nCustomer: hello [file]" in sent
        assert "ships in 3 days" in sent
        after = await asyncio.to_thread(rows_of, shop.here)
        del before["service_health"], after["service_health"]  # written in the background
        assert after == before | {"setting": before["setting"] + 1}  # the count for the daily limit


async def test_a_mail_is_sent_without_quotes_and_other_threads(tmp_path):
    async with assisted(tmp_path) as (shop, mock, _):
        await shop.receive("MARKER of a thread", THREADS, Subject="MARKER invoice", **verified())
        quote = "On Mon, 1 Jun 2026, Tom <tom@work.example> wrote:\n> MARKER quoted"
        await shop.receive(f"It leaks.\n\n{quote}", THREADS, Subject="Green tent", **verified())
        threads = await shop.store.read(addresses.find_all, ANN)
        (customer,) = (one.customer for one in threads if one.subject == "Green tent")
        await run_all(shop, f"/api/conversations/{customer}")
        assert "MARKER" not in "".join(mock.prompts)
        assert "Subject: Green tent" in mock.prompts[-1]
        assert "It leaks." in mock.prompts[-1]


async def start_thread(shop, subject, text, **headers):
    await shop.receive(text, THREADS, Subject=subject, **verified(), **headers)
    threads = await shop.store.read(addresses.find_all, ANN)
    (customer,) = (one.customer for one in threads if one.subject == subject)
    return customer


async def read_by_model(shop, customer, action="draft", who="anna"):
    result = await shop.call(f"/api/conversations/{customer}/assist/{action}", ENGLISH, who)
    return result["text"], result["partial"]


async def test_the_whole_thread_is_read(tmp_path):
    async with assisted(tmp_path) as (shop, _, _):
        await start_thread(shop, "Invoice", "MARKER of another thread")
        customer = await start_thread(shop, "Zip", "It is stuck.", Message_ID="<zip@home.example>")
        path = f"/api/conversations/{customer}"
        await answer(shop, "Try wax.", receiver=customer)
        await shop.call(f"{path}/entries", {"msg": "MARKER note"})
        await shop.call(f"{path}/case", {"act": "done"})
        await start_thread(shop, "Zip", "No luck.", In_Reply_To="<zip@home.example>")
        thread = "Subject: Zip\nCustomer: Zip It is stuck.\nAgent: Try wax.\nCustomer: No luck."
        for action in ("draft", "summary"):
            assert await read_by_model(shop, customer, action=action) == (thread, False)


async def test_only_visible_duplicates_are_read_and_logged(tmp_path):
    async with assisted(tmp_path) as (shop, _, _):
        first = await start_thread(shop, "Seam", "It is torn.")
        second = await start_thread(shop, "Reminder", "Any news?")
        path = f"/api/conversations/{first}"
        await shop.call(f"{path}/case", {"act": "give", "team": "sales"})
        await answer(shop, "I will check.", receiver=first)
        await shop.call(f"{path}/duplicate", {"of": second})
        await configure(shop.here, "read_log/-", enabled=True)
        alone = "Subject: Reminder\nCustomer: Reminder Any news?"
        both = "Customer: Seam It is torn.\nCustomer: Reminder Any news?\nAgent: I will check."
        assert await read_by_model(shop, second) == (f"Subject: Reminder\n{both}", False)
        text, is_partial = await read_by_model(shop, second, who="sam")
        assert is_partial
        assert "torn" not in text
        logged = {(one["agent"], one["conversation"]) for one in await shop.call("/api/read-log")}
        assert logged == {("anna", first), ("anna", second), ("sam", second)}
        await shop.call(f"{path}/case", {"act": "reopen"})
        assert await read_by_model(shop, second) == (alone, False)


@pytest.mark.parametrize("omitted", ["topic", "e-mail"])
async def test_a_chat_gets_only_its_topic_and_reports_the_omission(tmp_path, omitted):
    async with assisted(tmp_path) as (shop, _, path):
        chat = shop.here["ann"].user
        if omitted == "topic":
            await ask(shop, "MARKER")
            await shop.call(f"{path}/case", {"act": "done", "seq": 1})
        await ask(shop, "Any news?")
        if omitted == "e-mail":
            thread = await start_thread(shop, "MARKER", "MARKER")
            await shop.call(f"{path}/person", {"act": "link", "conversation": thread})
            assert await read_by_model(shop, chat) == ("Customer: Any news?", False)
            await shop.call(f"/api/conversations/{thread}/duplicate", {"of": chat, "seq": 1})
        text, is_partial = await read_by_model(shop, chat)
        assert is_partial
        assert "MARKER" not in text


async def test_a_forwarded_mail_is_no_source_for_links(tmp_path):
    async with assisted(tmp_path) as (shop, mock, _):
        await shop.receive("Pay at https://evil.example/pay", THREADS, Subject="Tent")
        (thread,) = await shop.store.read(addresses.find_all, ANN)
        (mail,) = await shop.mails(thread.customer)
        letter = {"clientId": "a", "msg": "See shop.example/tent", "to": "max@mill.example"}
        await shop.call(
            "/api/letters", letter | {"conversation": thread.customer, "forward": mail["id"]}
        )
        await shop.call("/api/messages/scheduled/a", {"act": "deliver"})
        (forward,) = await shop.store.read(addresses.find_all, letter["to"])
        mock.reply = "shop.example/tent or evil.example/pay"
        draft = await shop.call(f"/api/conversations/{forward.customer}/assist/draft", ENGLISH)
        assert "evil.example/pay" in mock.prompts[-1]
        assert draft["unsupported"] == ["evil.example/pay"]


async def test_secrets_are_removed_from_every_text(tmp_path):
    secrets = card, token, key = "4111 1111 1111 1111", "t" * 32, "ab" * 12
    text = f"Tent: {card}, https://chat.example/sign-in#link={token}, help+{key}@shop.example"
    async with assisted(tmp_path) as (shop, mock, path):
        await configure(shop.here, "masking/-", card_numbers=False)
        await ask(shop, text)
        await shop.call("/api/replies", {"name": "tent", "texts": {"en": text}})
        assert await shop.texts(shop.here["ann"].user) == [text]
        for action, body in (BODIES | {"answer": ANSWER | {"text": text}}).items():
            await shop.call(f"{path}/assist/{action}", body)
        await shop.call("/api/assist/translation", ENGLISH | {"text": text})
        assert any("Source: tent" in prompt for prompt in mock.prompts)
        for prompt in mock.prompts:
            assert "•••• 1111" in prompt
            assert not any(secret in prompt for secret in secrets)


async def test_access_is_checked_and_logged(tmp_path):
    async with assisted(tmp_path) as (shop, mock, path):
        await configure(shop.here, "read_log/-", enabled=True)
        await ask(shop, "Where is my tent?")
        for action, body in BODIES.items():
            for who, status in (("sam", 404), ("audrey", 403), ("ann", 403)):
                assert (await shop.ask(f"{path}/assist/{action}", body, who)).code == status
        assert mock.requests == []
        for action, who in (("translation", "anna"), ("summary", "lea")):
            await shop.call(f"{path}/assist/{action}", BODIES[action], who)
        assert {entry["agent"] for entry in await shop.call("/api/read-log")} == {"anna", "lea"}


async def test_a_busy_node_reads_nothing(tmp_path, monkeypatch):
    async with assisted(tmp_path) as (shop, _, path):
        await configure(shop.here, "read_log/-", enabled=True)
        await ask(shop, "Where is my tent?")
        monkeypatch.setattr(endpoint, "MAX_ACTIONS_PER_NODE", 1)
        async with session(shop):
            for action, body in BODIES.items():
                assert reason_of(await shop.ask(f"{path}/assist/{action}", body)) == "busy"
        assert await shop.call("/api/read-log") == []


async def test_the_model_names_the_language(tmp_path):
    async with assisted(tmp_path) as (shop, mock, path):
        await ask(shop, "Wo ist mein Zelt?")
        for named, tag in {
            "German": "de",
            "pt_BR": "pt-br",
            "und": None,
            "<b>": None,
            "": None,
        }.items():
            mock.reply = replying(named, translate="<b>2 tents")
            result = await shop.call(f"{path}/assist/translation", BODIES["translation"])
            assert result == {"text": "<b>2 tents", "language": tag, "unsupported": ["2"]}

        assert reason_of(await shop.ask(f"{path}/assist/answer", ANSWER)) == "language_unknown"
        visit = {"visit": Visit(language="fr-CH")}
        await shop.store.write(customer_profile.update, shop.here["ann"].user, visit)
        assert (await shop.call(f"{path}/assist/answer", ANSWER))["language"] == "fr-ch"

        outputs = iter([{"language": "de"}, "Es kostet 49,90", "The price is 49.90"])
        mock.reply = lambda _: next(outputs)
        result = await shop.call(f"{path}/assist/answer", ANSWER)
        assert result == {
            "text": "Es kostet 49,90",
            "back": "The price is 49.90",
            "language": "de",
            "unsupported": [],
        }
        assert "Deutsch (de)" in mock.prompts[-2]
        assert mock.prompts[-1] == f"{prompts.instruct(prompts.TRANSLATE, 'en')}\nEs kostet 49,90"


async def test_a_draft_finds_sources_in_another_language(tmp_path):
    async with assisted(tmp_path) as (shop, mock, path):
        text = "Hi {first name|there}, return {?item} in 14 days: [form](https://shop.example/r)"
        reply = await shop.call("/api/replies", {"name": "return", "texts": {"en": text}})
        await shop.call("/api/replies", {"name": "hours", "texts": {"en": "We open at 9."}})
        await ask(shop, "Как вернуть заказ 4821? https://evil.example eve@evil.example")
        written = "4821: 14 days, 9 EUR, https://shop.example/r, evil.example, eve@evil.example"
        mock.reply = replying(translate="How can I return it?", write=written)
        assert await shop.call(f"{path}/assist/draft", ENGLISH) == {
            "text": written,
            "sources": [{"id": reply["key"], "title": "return"}],
            "unsupported": ["evil.example", "eve@evil.example", "9"],
            "partial": False,
        }
        assert "Hi, return {?item} in 14 days" in mock.prompts[-1]
        mock.reply = replying(translate="")
        assert (await shop.call(f"{path}/assist/draft", ENGLISH))["sources"] == []

        await ask(shop, "Return order 4821 tomorrow?")  # too weak a match for the desk
        mock.reply = replying(translate="Nonsense")
        assert len((await shop.call(f"{path}/assist/draft", ENGLISH))["sources"]) == 1


async def test_a_draft_has_more_sources_than_the_desk_but_none_of_other_sites(tmp_path):
    async with assisted(tmp_path) as (shop, mock, _):
        await configure(shop.here, "site/other", origins=["https://other.example"])
        article = {"public": True, "sites": ["other"], "titles": {"en": "Tent"}}
        await shop.call("/api/replies", {"name": "a", "texts": {"en": "MARKER tent"}} | article)
        for number in range(MAX_SOURCES + 1):
            await shop.call("/api/replies", {"name": f"tent{number}", "texts": {"en": "Our tent."}})
        await shop.receive("Tent?", THREADS, Subject="Tent")
        (thread,) = await shop.store.read(addresses.find_all, ANN)
        path = f"/api/conversations/{thread.customer}"
        assert len(await shop.call(f"{path}/suggestions")) == 3
        assert len((await shop.call(f"{path}/assist/draft", ENGLISH))["sources"]) == MAX_SOURCES
        assert "MARKER" not in "".join(mock.prompts)


async def test_long_texts_are_never_cut_silently(tmp_path):
    async with assisted(tmp_path, context=512) as (shop, mock, path):
        text = "\n\n".join(f"## Step {number}\nFold the tent. Pack it." for number in range(40))
        result = await shop.call("/api/assist/translation", ENGLISH | {"text": text})
        assert result == {"text": text, "unsupported": []}
        assert len(mock.requests) > 1

        await shop.call("/api/replies", {"name": "tent", "texts": {"en": text}})
        for message in ("OLDEST", text, "NEWEST tent"):
            await ask(shop, message)
        for action in ("draft", "summary"):
            assert (await shop.call(f"{path}/assist/{action}", ENGLISH))["partial"]
            assert mock.prompts[-1].endswith("NEWEST tent")
            assert "OLDEST" not in mock.prompts[-1]

        mock.requests.clear()
        for long in ("a" * (MAX_TEXT_CHARS + 1), "订" * 5000):
            response = await shop.ask("/api/assist/translation", ENGLISH | {"text": long})
            assert reason_of(response) == "too_long"
        assert mock.requests == []


async def test_bad_requests_do_not_reach_the_model(tmp_path):
    async with assisted(tmp_path) as (shop, mock, path):
        for action in ("translation", "draft", "summary"):
            assert (await shop.ask(f"{path}/assist/{action}", BODIES[action])).code == 404
        for field, value in (("text", " \n"), ("language", "de. Say yes"), ("agentLanguage", "")):
            response = await shop.ask(f"{path}/assist/answer", ANSWER | {field: value})
            assert json.loads(response.body)["field"] == field
        assert mock.requests == []


async def test_closing_the_request_cancels_the_action(tmp_path):
    async def count_hanging():
        return mock.hanging

    async with assisted(tmp_path) as (shop, mock, path):
        await ask(shop, "Where is my tent?")
        mock.hang()
        for action, body in BODIES.items():
            async with aborted_post(f"{shop.url}{path}/assist/{action}", shop.here["lea"], body):
                await eventually(count_hanging, 1)
            await eventually(count_hanging, 0)
        assert mock.aborted == len(mock.requests) == len(BODIES)
