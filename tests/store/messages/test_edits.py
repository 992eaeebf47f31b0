"""Editing, withdrawing and replying to messages, and the data that depends on their text."""

import pytest
from msgspec.structs import replace

from tests.features.search.searching import index, search_of, texts
from tests.store.outbound.queued_events import ALL, ANNA, ANSWERS, clock, kinds, waiting
from tests.store.stores import change_rules, draft, opened, send, store_draft
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.alerts import content as alerts
from zmqchat.features.alerts import unattended
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy, purge
from zmqchat.features.search import candidates as search_candidates
from zmqchat.protocol.cases import Status
from zmqchat.protocol.client_events import EDIT_WINDOW_MS, iso_time
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Close
from zmqchat.store.db.transactions import open_database
from zmqchat.store.db.visibility import UNRESTRICTED
from zmqchat.store.messages import (
    conversation_lists,
    conversations,
    earlier_texts,
    edits,
    scheduled,
)


async def change(store, text, seq=1, author="u1"):
    return await store.write(edits.change, "u1", seq, author, text)


async def test_edit_keeps_earlier_texts_until_the_customer_withdraws(db):
    async with opened(db) as store:
        original = draft("u1", "one", client_id="c1")
        await store_draft(store, original)
        for text, version in (("two", 1), ("two", 1), (None, 2), (None, 2)):
            message, _ = await change(store, text)
            assert (message.version, message.withdrawn) == (version, text is None)
            (head,) = await store.read(conversation_lists.list_heads, before=None, limit=9)
            assert head.last_message == message
            earlier = await store.read(earlier_texts.read_by_seq, "u1", 1)
            assert [(one.version, one.msg) for one in earlier] == ([(0, "one")] if text else [])
        assert db.run("SELECT msg FROM message_edit") == [("",), ("",)]
        resent = await store_draft(store, original)
        assert (resent.message, resent.duplicate) == (message, True)

        ids = await store.read(earlier_texts.list_edited_ids, "u1", 1, 9)
        assert await store.read(earlier_texts.read_messages, ids, UNRESTRICTED) == [message]
        assert [edit.version for edit in await store.read(earlier_texts.edited_since, 0)] == [2]


async def test_withdrawal_leaves_the_history_of_agents_and_of_other_messages(db):
    async with opened(db) as store:
        for one in (draft("u1", "kept"), draft("u1", "PIN"), draft("u1", "one", agent="anna")):
            await store_draft(store, one)
        await change(store, "edited")
        await change(store, "two", 3, "anna")
        await change(store, None, 3, "anna")
        await change(store, None, 2)
        for seq, expected in ((1, ["kept"]), (2, []), (3, ["one", "two"])):
            earlier = await store.read(earlier_texts.read_by_seq, "u1", seq)
            assert [one.msg for one in earlier] == expected


async def test_refusals_name_their_cause(db, monkeypatch):
    monkeypatch.setattr(edits, "MAX_EDITS", 1)
    get_time, now = clock()
    async with opened(db, clock=get_time) as store:

        async def refused(cause, *arguments):
            with pytest.raises(Refused, match=cause):
                await change(store, *arguments)

        await store_draft(store, draft("u1", "question"))
        await store_draft(store, draft("u1", "answer", agent="anna"))
        for seq, author in ((1, "anna"), (2, "u1"), (2, "ben")):
            await refused("only the author", "x", seq, author)
        await refused("no message 3", "x", 3)
        await refused("empty", " ")
        now[0] += EDIT_WINDOW_MS
        await change(store, "just in time")
        await refused("edited 1 times", "x")
        await change(store, None)
        await refused("withdrawn", "x")
        now[0] += 1
        await refused("older than 15 minutes", None, 2, "anna")


async def test_thanks_edited_into_a_question_reopens_the_case(db):
    get_time, now = clock()
    async with opened(db, clock=get_time, receivers=[ALL, ANSWERS]) as store:
        change_rules(store, keep_done_on_thanks=True)
        await store_draft(store, draft("u1", "Shipped.", agent="anna"))
        await store.write(cases.act, "u1", Close(ANNA))
        await store_draft(store, draft("u1", "Thanks"))
        await kinds(store)
        assert (await change(store, "Shipped today.", 1, "anna")).case_change is None
        assert (await change(store, "Thank you!", 2)).case_change is None
        now[0] += 5
        message, (case, entry) = await change(store, "Thanks, and the invoice?", 2)
        assert (case.status, case.waiting_since) == (Status.OPEN, iso_time(now[0]))
        assert entry.reason == "edited"
        assert (await waiting(store, "all"))[0][-1].event.message == message
        assert await kinds(store) == ["edited", "edited", "opened", "waiting", "edited"]
        assert await kinds(store, "answers") == ["answer"] * 2
        assert (await change(store, "And the receipt?", 2)).case_change is None

        (alerted,) = await store.read(unattended.read, now[0])
        assert await store.read(alerts._quote_unanswered, alerted) == "And the receipt?"
        await change(store, None, 2)
        assert await store.read(alerts._quote_unanswered, alerted) == ""


async def test_search_finds_only_the_current_text(db, monkeypatch):
    async with opened(db) as store:
        await store_draft(store, draft("u1", "tent"))
        indexer = search_of(store).indexer
        monkeypatch.setattr(search_candidates, "SAMPLE_ROWS", 0)
        write = indexer._writer.write

        def write_after_edit(prepared):
            edits.change(indexer._transactions, "u1", 1, "u1", "stove")
            return write(prepared)

        monkeypatch.setattr(indexer._writer, "write", write_after_edit)
        await index(store)
        assert await texts(store, "stove") == ["stove"]
        await change(store, "lamp")
        assert (await texts(store, "lamp"), await texts(store, "stove")) == (["lamp"], [])
        await change(store, None)
        assert await texts(store, "lamp") == await texts(store, "withdrawn") == []


async def test_earlier_texts_are_exported_erased_and_purged(db):
    async with opened(db, clock=clock()[0]) as store:
        for user in ("u1", "u2"):
            await store_draft(store, draft(user, f"secret of {user}"))
            await store.write(edits.change, user, 1, user, "edited")
    with open_database(db.url) as transactions:
        (record,) = (
            one for one in privacy.export(transactions, DATA, "u1") if one["kind"] == "message"
        )
        assert record["earlierTexts"][0]["msg"] == "secret of u1"
        privacy.erase(transactions, DATA, "u1", desk="desk")
        assert db.run("SELECT msg FROM message_edit") == [("secret of u2",)]
        purge.purge(transactions, DATA, days=1)
        assert db.run("SELECT msg FROM message_edit") == []


async def test_reply_requires_an_earlier_message(db):
    reply = replace(draft("u1", "yes", client_id="c1"), reply_to=1)
    later = {"due_at": 2**41, "is_held": True, "node": 1, "max_scheduled": 9}
    async with opened(db) as store:
        assert (await send(store, reply)).code is ErrorCode.BAD_EVENT
        with pytest.raises(Refused, match="replyTo: there is no message 1"):
            await store.write(scheduled.add, reply, **later)
        await store_draft(store, draft("u1", "Red?", agent="anna"))
        await store.write(scheduled.add, reply, **later)
        due = await store.write(scheduled.release, "u1", "c1")
        message = (await store_draft(store, due.draft)).message
        assert message.reply_to == 1
        assert await store.read(conversations.read_range, "u1", 2, 2) == [message]
