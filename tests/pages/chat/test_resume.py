"""Catching up on messages that a page missed while disconnected."""

import re

import pytest
from playwright.sync_api import Page, Request, expect

from tests.support.browser.pages import Windows
from tests.support.browser.traffic import Event, Traffic, Wire, everything, wait_for
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

HISTORY = re.compile(r"/getHistoryChat/|/api/conversations\?")
LOST = {1: "missed", 2: "too much"}  # the message that each connection loses


def refuse_to_resume(wire: Wire, event: Event) -> bool:
    if event["key"] != Key.RESUME:
        return True
    answer = {"conversation": "Almut", "upTo": event["data"]["after"], "complete": False}
    wire.answer({"key": Key.RESUME, "data": answer})
    return False


def rename_database(wire: Wire, event: Event) -> bool:
    if event["key"] != Key.WELCOME or wire.number != 4:
        return True
    wire.answer({**event, "data": {**event["data"], "databaseEpoch": "another"}})
    return False


def test_a_customer_resumes_or_else_reloads(windows: Windows, urls: list[str]) -> None:
    def lose_messages(wire: Wire, event: Event) -> bool:
        return event["key"] != Key.MESSAGE or event["data"]["msg"] != LOST.get(wire.number)

    traffic = Traffic(lets_in=lose_messages)
    customer = windows.named_customer(urls[0], "Almut", prepare=traffic.prepare)
    customer.say("one")
    customer.sees("one")
    customer.wait_for_history()
    desk = windows.peers.agent(urls[0])

    # After a reconnect it resumes from its last message and loads no history.
    desk.say("missed", to="Almut")
    read: list[Request] = []
    customer.page.on(
        "request", lambda request: read.append(request) if HISTORY.search(request.url) else None
    )
    traffic.wires[0].close()
    customer.sees("missed")
    asked = [event["data"] for event in traffic.wires[1].sent if event["key"] == Key.RESUME]
    assert asked[0].pop("newest")["seq"] == 1
    assert asked == [{"conversation": "Almut", "after": 1, "marks": True}]
    desk.say("live again", to="Almut")
    customer.sees("live again")
    assert customer.texts() == ["one", "missed", "live again"]
    assert read == []

    # If the node will not resend everything, the newest history page replaces the messages.
    traffic.lets_out = refuse_to_resume
    desk.say("too much", to="Almut")
    assert customer.texts() == ["one", "missed", "live again"]
    traffic.wires[1].close()
    customer.sees("too much")
    assert customer.texts() == ["one", "missed", "live again", "too much"]

    # Its seqs are meaningless in a different database, so the page reloads.
    traffic.lets_in, traffic.lets_out = rename_database, everything
    with customer.page.expect_navigation():
        traffic.wires[2].close()
    customer.sees("one")
    wait_for(customer, 5, traffic.wires)


def test_desk_catches_up_on_changed_conversations(windows: Windows, urls: list[str]) -> None:
    """Conversations started meanwhile are listed, and no list is reloaded."""
    traffic = Traffic()
    windows.peers.customer(urls[0], "Clarissa", "hello")
    desk = windows.desk(urls[0], prepare=traffic.prepare)
    expect(desk.status).to_contain_text("Connected")
    wait_for(desk, 1, traffic.wires)
    desk.open_tab("All")
    expect(desk.person("Clarissa")).to_be_visible()
    # It repeats LISTS once the full load has finished.
    wait_for(desk, 2, lambda: traffic.sent(Key.LISTS))
    traffic.lets_in = lambda wire, _event: wire.number > 1
    windows.peers.customer(urls[0], "Clemens", "anybody there?")
    expect(desk.person("Clemens")).to_have_count(0)
    read: list[Request] = []
    desk.page.on(
        "request",
        lambda request: read.append(request) if "/api/conversations?" in request.url else None,
    )
    traffic.wires[0].close()
    expect(desk.person("Clemens")).to_be_visible()
    wait_for(desk, 1, lambda: traffic.received(Key.RESUME))
    assert [response["complete"] for response in traffic.received(Key.RESUME)] == [True]
    assert [request.url for request in read if "?list=" in request.url] == []


def test_edits_are_loaded_without_resume(page: Page) -> None:
    """The connection opens during the first history load; later, a RESUME times out."""
    texts = page.evaluate(
        """async () => {
            const { OpenConversation } = await import("/pages/client/open-conversation.js");
            const stored = [1, 2, 3].map((seq) => ({ seq, msg: "old" }));
            const edit = (seq) => (stored[seq - 1] = { seq, msg: "new", version: 1 });
            const history = async (_name, { after }) => ({
                messages: after === undefined ? [...stored] : stored.slice(after, after + 1),
                hasMore: after < 2,
            });
            const start = setTimeout;
            const texts = async () => {
                await new Promise((resolve) => start(resolve));
                return open.state.messages.map(({ msg }) => msg).join(" ");
            };
            const options = { api: { history }, send: () => true, onPage() {} };
            const open = new OpenConversation("zoe", options);
            edit(1);
            open.connected();
            const first = await texts();
            edit(3);
            window.setTimeout = (expire) => expire();
            open.connected();
            window.setTimeout = start;
            return [first, await texts()];
        }"""
    )
    assert texts == ["new old old", "new old new"]
