"""The launcher's unread count and the host page's message events."""

import pytest
from playwright.sync_api import Page, expect

from tests.support.browser.pages import ADDRESSES, Windows, unpin
from tests.support.browser.peers import Peer
from tests.support.browser.sites import DENY_FRAMES, Website, Widget, open_page
from tests.support.browser.traffic import Traffic, wait_for

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

SET_HIDDEN = """(value) => {
    Object.defineProperty(document, "hidden", { value, configurable: true });
    document.dispatchEvent(new Event("visibilitychange"));
}"""
RECORD_SOUND = "OscillatorNode.prototype.stop = () => (document.body.dataset.sounded = '')"


def test_unread_messages_are_counted_until_the_chat_opens(
    windows: Windows, shop: Website, agent: Peer
) -> None:
    """On the next page, the count continues, an answer sounds, and the title can show the count."""
    widget = open_page(windows, shop.origin + shop.page())
    widget.launcher.click()
    widget.say("call me back")
    user = widget.user
    agent.say("we look", to=user)
    widget.sees("we look")
    assert widget.said("unread") == []
    widget.close()
    widget.is_labelled("Open chat")
    agent.say("one", to=user)
    widget.is_labelled("Open chat, 1 unread")
    agent.say("two", to=user)
    widget.is_labelled("Open chat, 2 unread")
    expect(widget.page.locator("zmqchat-widget .count")).to_have_text("2")
    assert [one["count"] for one in widget.said("unread")] == [1, 2]
    messages = [(one["from"], one["text"]) for one in widget.wait_for("message", 4)]
    assert messages == [
        ("customer", "call me back"),
        *(("desk", text) for text in ("we look", "one", "two")),
    ]

    page = widget.page
    page.evaluate(SET_HIDDEN, True)
    assert page.title() == "The shop"

    page.add_init_script(RECORD_SOUND)
    page.goto(shop.origin + shop.page(data='data-site="shop" data-title="on"'))
    widget.is_labelled("Open chat, 2 unread")
    assert page.title() == "The shop"
    page.locator("#own").click()
    page.evaluate(SET_HIDDEN, True)
    expect(widget.status).to_have_text("Connected")  # the count may come from the history
    # The previous page's sound may still hold the lock that silences a burst.
    widget.frame.locator("html").evaluate("() => delete Navigator.prototype.locks")
    agent.say("three", to=user)
    widget.is_labelled("Open chat, 3 unread")
    assert [one["text"] for one in widget.wait_for("message")] == ["three"]  # the others are old
    expect(widget.frame.locator("body")).to_have_attribute("data-sounded", "")
    assert page.title() == "(3)\u00a0The shop"
    with page.expect_request(lambda one: "Basket" in (one.post_data or "")) as report:
        page.evaluate("document.title = 'Basket'")
    assert report.value.post_data_json["visit"]["title"] == "Basket"
    expect(page).to_have_title("(3) Basket")
    page.evaluate(SET_HIDDEN, False)
    assert page.title() == "Basket"
    page.evaluate("document.title = '(3)\u00a0(1) Basket'")  # as the shop may have saved it
    expect(page).to_have_title("(1) Basket")

    widget.launcher.click()
    widget.is_labelled("Close chat")
    widget.sees("three")
    expect(widget.page.locator("zmqchat-widget .count")).to_be_hidden()
    wait_for(widget.page, 1, lambda: [one for one in widget.said("unread") if one["count"] == 0])
    widget.page.reload()
    widget.sees("three")
    assert widget.said("open") == [{}]
    widget.launcher.click()
    widget.is_labelled("Open chat")


def test_missed_messages_are_unread_but_cause_no_event(
    windows: Windows, shop: Website, agent: Peer
) -> None:
    windows.expect_outage()
    traffic = Traffic()

    def prepare(page: Page) -> None:
        page.add_init_script(DENY_FRAMES)
        traffic.prepare(page)

    widget = Widget(windows.page(shop.origin + shop.page(), prepare=prepare))
    widget.launcher.click()
    widget.say("before")
    widget.close()
    user = widget.user
    widget.page.route(ADDRESSES, lambda route: route.abort())
    traffic.wires[0].close()
    agent.say("missed", to=user)
    assert len(traffic.wires) == 1
    unpin(widget.page)
    widget.is_labelled("Open chat, 1 unread")
    agent.say("live", to=user)
    widget.is_labelled("Open chat, 2 unread")
    assert [one["text"] for one in widget.wait_for("message", 2)] == ["before", "live"]
    states = [one["status"] for one in widget.said("status")]
    assert states[:3] == ["connecting", "online", "waiting"]
    assert states[-1] == "online"


def test_unread_is_counted_by_watermarks(windows: Windows, nodes: list[str]) -> None:
    """Duplicate, late or reordered events do not change the count."""
    page = windows.page(f"{nodes[0]}/chat?site=shop")
    counts = page.evaluate(
        """async () => {
            const { UnreadCounter } = await import("/pages/customer/unread.js");
            const unread = new UnreadCounter("desk");
            const counts = [];
            for (const [sender, ...seqs] of [["desk", 3, 1, 3], ["ann", 2], ["desk", 5]]) {
                for (const seq of seqs) unread.add({ sender, seq });
                counts.push(unread.count);
            }
            for (const seq of [3, 1, 9]) { unread.markRead(seq); counts.push(unread.count); }
            unread.add({ sender: "desk", seq: 5 });
            unread.add({ sender: "desk", seq: 10 });
            return [...counts, unread.count];
        }"""
    )
    assert counts == [2, 2, 3, 1, 1, 0, 1]


def test_replayed_edits_are_not_unread(windows: Windows, nodes: list[str]):
    """Neither is a message that arrives after its withdrawal."""
    page = windows.page(f"{nodes[0]}/chat?site=shop")
    counts = page.evaluate(
        """async () => {
            const { HostEvents } = await import("/pages/customer/host-events.js");
            const { KEY } = await import("/pages/client/protocol.js");
            const hidden = { value: "hidden", configurable: true };
            Object.defineProperty(document, "visibilityState", hidden);
            const counts = [];
            const host = { post: (name, { count }) => name === "unread" && counts.push(count) };
            const api = { getReadState: async () => ({ lastSeq: 1, customerReadSeq: 1 }) };
            const events = new HostEvents(host, api, "desk");
            const answer = { sender: "desk", agent: null, msg: "hello" };
            events.onEvent({ key: KEY.WELCOME, data: { user: "zoe", time: 0 } });
            for (const edit of [{ seq: 1 }, { seq: 2, withdrawn: true }]) {
                events.onEvent({ key: KEY.EDIT, data: { ...answer, ...edit, version: 1 } });
            }
            await new Promise((resolve) => setTimeout(resolve));
            for (const seq of [2, 3]) {
                events.onEvent({ key: KEY.MESSAGE, data: { ...answer, seq } });
            }
            delete document.visibilityState;
            return counts;
        }"""
    )
    assert counts == [1]


def test_a_message_is_live_whatever_its_date(windows: Windows, nodes: list[str]):
    """The database's clock was set back. Then it loses a message, and reuses its seq."""
    page = windows.page(f"{nodes[0]}/chat?site=shop")
    seqs = page.evaluate(
        """async () => {
            const { HostEvents } = await import("/pages/customer/host-events.js");
            const { KEY } = await import("/pages/client/protocol.js");
            const seqs = [];
            const host = { post: (name, one) => name === "message" && seqs.push(one.message.seq) };
            const events = new HostEvents(host, {}, "desk");
            const data = { user: "zoe", time: Date.parse("2030"), lastSeq: 1, customerReadSeq: 1 };
            events.onEvent({ key: KEY.WELCOME, data });
            for (const [seq, createTime] of [[1, "2031"], [2, "2029"]]) {
                events.onEvent({ key: KEY.MESSAGE, data: { sender: "zoe", seq, createTime } });
            }
            events.onEvent({ key: KEY.WELCOME, data });
            for (const id of ["new", "new"]) {
                events.onEvent({ key: KEY.MESSAGE, data: { id, sender: "zoe", seq: 2 } });
            }
            return seqs;
        }"""
    )
    assert seqs == [2, 2]
