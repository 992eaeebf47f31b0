"""The desk opened twice: the older page says so, and takes over only when it is asked to."""

import pytest
from playwright.sync_api import Page, WebSocketRoute, expect

from tests.support.browser.pages import Windows
from tests.support.browser.traffic import intercept_sockets, wait_for

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

NODES = 2

ELSEWHERE = "Disconnected: logged in elsewhere"


def test_the_desk_opened_or_chosen_last_has_the_session(windows: Windows, urls: list[str]) -> None:
    """An agent chooses one by pressing "Use here".

    A page that reconnects keeps it: it presents the value from WELCOME, so that the node closes its
    older connection quietly.
    """
    sockets: list[WebSocketRoute] = []
    ends: list[int | None] = []  # how the node closed the first connection

    def connect(socket: WebSocketRoute) -> None:
        server = socket.connect_to_server()
        sockets.append(socket)
        if len(sockets) == 1:
            server.on_close(lambda code, _reason: ends.append(code))
            socket.on_close(lambda _code, _reason: None)  # the node does not see the close

    def prepare(page: Page) -> None:
        intercept_sockets(page, connect)

    customer = windows.peers.customer(urls[0], "Vera")
    first = windows.desk(urls[0], node=urls[0], prepare=prepare)
    first.is_connected("n1")
    sockets[0].close(code=4001, reason="cut by the test")
    wait_for(first, 1, ends)
    first.is_connected("n1")
    assert (len(sockets), ends) == (2, [1000])

    second = windows.desk(urls[1], node=urls[1])
    second.is_connected("n2")
    for here, there, node in ((first, second, "n1"), (second, first, "n2")):
        expect(here.status).to_have_text(ELSEWHERE)
        here.page.evaluate("dispatchEvent(new Event('online'))")  # wakes a waiting page
        expect(here.status).to_have_text(ELSEWHERE)
        here.page.get_by_role("button", name="Use here").click()
        here.is_connected(node)
        expect(here.page.get_by_role("button", name="Use here")).to_be_hidden()
        expect(there.status).to_have_text(ELSEWHERE)
        here.select("Vera")
        here.say(f"from {node}")
        here.sees(f"from {node}")
        customer.sees(f"from {node}")
    assert customer.texts() == ["from n1", "from n2"]
    customer.say("still connected")
