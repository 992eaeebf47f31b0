"""A bug in one part of the desk stops no other part, and is reported."""

import pytest
from playwright.sync_api import expect

from tests.support.browser.traffic import Traffic
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

PLANT_IN_LOOPS = """async () => {
    const fail = (name) => () => { throw new Error(name); };
    (await use("desk/components.js")).renderers.unshift(fail("renderer"));
    (await use("chat/session.js")).observers.unshift({ onEvent: fail("observer") });
    (await use("desk/state/signals.js")).conversationOpened.subscribeFirst(fail("listener"));
}"""
PLANT_IN_EDITOR = """async () => {
    const { letterStore } = await use("desk/letters/state/desk-store.js");
    const { updateEditor } = await use("desk/letters/open-letter.js");
    letterStore.get = () => { throw new Error("editor"); };
    updateEditor();
    delete letterStore.get;
}"""
FOREIGN_ERROR = """() => void dispatchEvent(
    new ErrorEvent("error", { error: new Error(), filename: "chrome-extension://a/b.js" }),
)"""


def expose_modules(route):
    response = route.fetch()
    route.fulfill(response=response, body=f"window.use = (name) => $use(name);{response.text()}")


def test_the_desk_keeps_working_and_asks_for_a_reload(windows, staff):
    traffic = Traffic()

    def prepare(page):
        traffic.prepare(page)
        page.route("**/page-desk.js", expose_modules)

    desk = staff.desk(windows, staff.hire("Anna"), prepare=prepare)
    page = desk.page
    line = page.get_by_role("alert").filter(has_text="Please reload the page")
    desk.open_tab("Waiting")
    page.evaluate(FOREIGN_ERROR)
    expect(line).to_have_count(0)

    page.evaluate(PLANT_IN_LOOPS)
    windows.peers.customer(staff.urls[0], "Ada", "hi")
    desk.select("Ada")
    desk.sees("hi")
    desk.say("hello")
    desk.sees("hello")
    expect(line).to_be_visible()

    page.evaluate(PLANT_IN_EDITOR)
    desk.say("for whom?")
    expect(desk.box).to_have_value("for whom?")
    page.reload()
    expect(desk.box).to_have_value("for whom?")
    expect(line).to_have_count(0)
    assert {message["msg"] for message in traffic.sent(Key.MESSAGE)} == {"hello"}
    assert set(windows.complaints) == {"renderer", "observer", "listener", "editor"}
    windows.complaints.clear()
