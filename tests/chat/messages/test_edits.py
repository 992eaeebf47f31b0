"""Edits reach sessions on all nodes, and clients that were away."""

import time

import pytest

from tests.chat.two_nodes import two_nodes
from tests.support.client import DESK, identity_of, until
from tests.support.jobs import keep_running
from zmqchat.chat.messages import resume
from zmqchat.protocol.client_events import Key, Resume, ResumeHeads


def received(client, key=Key.EDIT, field="msg"):
    return [event["data"][field] for event in client.events if event["key"] == key]


@pytest.mark.parametrize("is_frame_lost", [False, True])
async def test_edit_reaches_its_conversation_once(tmp_path, is_frame_lost):
    if is_frame_lost:
        keep_running("check for edits")
    async with two_nodes(tmp_path) as (here, there, network):
        for node in (here, there):
            node.repeat(node.edits.recheck)
        author, desk = await here.enter("u1"), await there.enter(DESK)
        legacy, stranger = await there.enter("u1", v1=False), await there.enter("u2")
        await here.say(author, "one")
        await here.say(author, "two")
        await legacy.shows(["one", "two"])
        if is_frame_lost:
            network.cut(1, 2)
        await here.edits.change(identity_of("u1"), "u1", 1, "1")
        await legacy.shows(["one", "two", "* 1"])
        await here.edits.change(identity_of("u1"), "u1", 2, None)
        await legacy.shows(["one", "two", "* 1", "* [withdrawn]"])
        await until("both edits", lambda: len(received(author)) == 2, lambda: author.events)
        assert received(author) == received(desk) == ["1", "[withdrawn]"]
        assert received(stranger) == received(legacy) == []


async def test_repeated_edits_of_many_messages_arrive_once_each(tmp_path, monkeypatch):
    monkeypatch.setattr("zmqchat.chat.messages.edits.MESSAGES_PER_READ", 2)
    async with two_nodes(tmp_path) as (here, there, _):
        author, desk = await here.enter("u1"), await there.enter(DESK)
        for _ in range(5):
            await here.say(author, "typo")
        expected = []
        for turn, seqs in enumerate(([1, 2, 3, 4, 5], [1], [1, 5])):
            for seq in seqs:
                expected.append(f"fix {turn} of {seq}")
                await here.edits.change(identity_of("u1"), "u1", seq, expected[-1])
            await there.edits.recheck.run_once()
            assert sorted(edit["msg"] for edit in desk.of(Key.EDIT)) == expected


async def test_resume_replays_edits(tmp_path, monkeypatch):
    async with two_nodes(tmp_path) as (here, there, _):

        async def resumed(user, request):
            client = await there.enter(user)
            there.on_event(client.session, request)
            await until(
                "the answer", lambda: received(client, Key.RESUME, "complete"), client.texts
            )
            return received(client), *received(client, Key.RESUME, "complete")

        author = await here.enter("u1")
        for seq in (1, 2):
            await here.say(author, "typo")
            await here.edits.change(identity_of("u1"), "u1", seq, f"fix {seq}")
        assert await resumed("u1", Resume("u1", 1)) == (["fix 1"], True)
        assert await resumed(DESK, ResumeHeads(0)) == (["fix 1", "fix 2"], True)
        monkeypatch.setattr(resume, "MAX_EDIT_AGE_MS", -1)
        assert await resumed(DESK, ResumeHeads(0)) == ([], False)
        monkeypatch.setattr(resume, "MAX_MISSED", 0)
        assert await resumed("u1", Resume("u1", 2)) == (["fix 2"], False)


@pytest.mark.parametrize(("text", "shown"), [("fix", "fix"), (None, "[withdrawn]")])
async def test_edit_that_commits_a_minute_late_arrives_once(tmp_path, monkeypatch, text, shown):
    now_ms = time.time_ns() // 10**6
    async with two_nodes(tmp_path) as (here, there, _):
        desk, legacy = await there.enter(DESK), await there.enter("u1", v1=False)
        await here.say(await here.enter("u1"), "typo")
        newcomer = await there.enter("u1", v1=False)
        newcomer.session.since_ms = now_ms + 59_000

        def set_clock(seconds):
            monkeypatch.setattr(time, "time_ns", lambda: (now_ms + seconds * 1000) * 10**6)

        set_clock(59)
        await there.edits.recheck.run_once()
        set_clock(0)
        await here.edits.change(identity_of("u1"), "u1", 1, text)
        set_clock(60)
        for _ in range(3):
            await there.edits.recheck.run_once()
        returning = await there.enter(DESK)
        there.on_event(returning.session, ResumeHeads(now_ms + 59_000))
        await until("the answer", lambda: received(returning, Key.RESUME, "complete"), str)
        assert received(desk) == received(returning) == [shown]
        assert (legacy.texts(), newcomer.texts()) == (["typo", f"* {shown}"], [])
