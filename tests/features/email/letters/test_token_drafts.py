"""The drafts and notes that a program writes with an agent's personal token."""

import json
from unittest.mock import patch

import msgspec

from tests.features.email.intake.shop import EVE, SALES, open_shop
from tests.support.scoped_tokens import scoped
from zmqchat.features.email.letters import drafting
from zmqchat.features.email.letters.content import LetterContent
from zmqchat.features.email.letters.sender import Letters
from zmqchat.store.cases import topics
from zmqchat.store.notifications import bell


async def prepare(shop, token_name="laptop"):
    shop.people["program"] = await scoped(shop.node, token_name, "draft", user="anna")
    await shop.receive()
    return await shop.customer()


def answer(name, version="a.1", **fields):
    content = {"kind": "answer", "conversation": name, "msg": "It ships today"}
    return {"version": version, "content": content | fields}


async def test_a_token_adds_only_words_and_touches_no_stored_draft(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        name = await prepare(shop)
        own = await shop.call("/api/drafts/own", answer(name, msg="Mine", bcc=[EVE]), "anna")
        ignored = await shop.call("/api/drafts/own", answer(name, "a.2"), "program")
        assert (ignored["version"], ignored["content"]) == ("a.1", None)

        extras = {"to": EVE, "cc": [EVE], "bcc": [EVE], "subject": "Hi", "files": [{"id": "f"}]}
        body = answer(name, **extras, forwardSeq=1, replyTo=1, quote=True, program="other")
        saved = await shop.call("/api/drafts/new", body, "program")
        assert msgspec.convert(saved["content"], LetterContent) == LetterContent(
            "answer", name, msg="It ships today", generated=True, quote=False, program="laptop"
        )
        assert await shop.call("/api/drafts/new", body, "program") == saved
        for action in ("send", "undo", "discard"):
            response = await shop.ask(f"/api/drafts/own/{action}", answer(name, "a.3"), "program")
            assert response.code == 403
        assert (await shop.call("/api/drafts", who="anna"))["letters"] == [own, saved]


async def test_colleagues_learn_of_a_draft_when_its_owner_edits_it(tmp_path):
    async with open_shop(tmp_path) as shop:
        name = await prepare(shop)
        letters = shop.node.services.component(Letters)
        with patch.object(letters, "announce", wraps=letters.announce) as announce:
            await shop.call("/api/drafts/new", answer(name), "program")
            assert (await shop.call("/api/drafts"))["colleagues"] == []
            announce.assert_not_called()
            for version in ("a.2", "a.3"):
                await shop.call("/api/drafts/new", answer(name, version, program="laptop"), "anna")
            announce.assert_called_once_with(name)
        assert [one["user"] for one in (await shop.call("/api/drafts"))["colleagues"]] == ["anna"]


async def test_hidden_text_does_not_pass_the_review(tmp_path):
    tags = "".join(chr(0xE0000 + ord(character)) for character in "12 Mill Lane")
    ordinary = "\u2764\ufe0f\u200d\U0001f525 \u0645\u06cc\u200c\u0631\u0648\u0645\n\tBye"
    msg = f"Hi{tags} Ann\u200b\u200c\u200b\u200b {ordinary}"
    async with open_shop(tmp_path) as shop:
        name = await prepare(shop)
        draft = await shop.call("/api/drafts/new", answer(name, msg=msg), "program")
        await shop.call(f"/api/conversations/{name}/entries", {"msg": msg}, "program")
        (note,) = await shop.call(f"/api/conversations/{name}/entries")
        assert draft["content"]["msg"] == note["msg"] == f"Hi\ufffd Ann\ufffd {ordinary}"


async def test_refused_drafts(tmp_path, monkeypatch):
    async def refusal(body):
        return json.loads((await shop.ask("/api/drafts/x", body, "program")).body)

    monkeypatch.setattr(drafting, "MAX_DRAFTS_FOR_TOKENS", 1)
    async with open_shop(tmp_path) as shop:
        name = await prepare(shop)
        await shop.receive(mailbox=SALES)
        for hidden in (await shop.customer(mailbox=SALES), "nobody"):
            assert (await refusal(answer(hidden)))["error"] == "not_found"
        assert (await refusal(answer(name, kind="forward")))["field"] == "kind"
        assert (await refusal(answer(None, kind="new")))["field"] == "kind"
        assert (await refusal(answer(name, msg=" ")))["error"] == "empty_message"
        assert (await refusal(answer(await shop.chat())))["reason"] == "not_email"
        await shop.call("/api/drafts/first", answer(name), "program")
        assert (await refusal(answer(name)))["reason"] == "too_many_drafts"
        await shop.call("/api/drafts/own", answer(name), "anna")


async def test_a_note_names_the_program_and_answers_no_mention(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        name = await prepare(shop, "x" * 64)
        path = f"/api/conversations/{name}/entries"
        await shop.call(path, {"msg": "@anna please look"}, "lea")
        await shop.call(path, {"msg": "It ships today"}, "program")
        question, note = await shop.call(path)
        assert "byProgram" not in question
        assert (note["author"], note["byProgram"]) == ("anna", True)
        assert note["agent"].endswith(f" (API: {'x' * 32})")
        case = await shop.store.read(topics.find_conversation, name)
        assert list(await shop.store.read(bell.list_askers, case.id, "anna")) == ["lea"]
