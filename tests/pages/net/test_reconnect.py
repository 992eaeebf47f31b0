"""A page whose connection is cut, falls silent or is rejected."""

import json
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.error import HTTPError
from urllib.request import urlopen

import pytest
from playwright.sync_api import Page, Route, WebSocketRoute, expect

from tests.support.browser.pages import ADDRESSES, Windows, pin
from tests.support.browser.traffic import intercept_sockets, wait_for
from tests.support.client import DESK
from tests.support.cluster_processes import NO_LIMITS, ClusterProcesses
from tests.support.processes import PATIENCE_S
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

NODES = 2

REFUSED_NAMES = {
    "x" * 65: "1 to 64 characters",
    "a\u0007b": "none of them invisible",
    DESK: "is reserved",
    "   ": "enter a name",
}
TOO_MANY_REQUESTS = 429
OTHERS = 20  # other clients at the same address
PING_INTERVAL_MS = 5000  # of a visible page
ANSWER_DEADLINE_MS = 5_000


def test_a_lost_acknowledgement_duplicates_no_message(windows: Windows, urls: list[str]) -> None:
    """The message is found in the store or resent, and appears exactly once."""
    sent: list[str] = []

    def connect(page: WebSocketRoute) -> None:
        server = page.connect_to_server()

        def to_server(message: str | bytes) -> None:
            event = json.loads(message)
            if event["key"] == Key.MESSAGE:
                sent.append(event["data"]["clientId"])
            server.send(message)

        def to_page(message: str | bytes) -> None:
            key = json.loads(message)["key"]
            if key in {Key.MESSAGE, Key.ACK} and len(sent) == 1:
                page.close(code=4001, reason="cut by the test")
            elif key != Key.ACK:
                page.send(message)

        page.on_message(to_server)
        server.on_message(to_page)

    customer = windows.customer(urls[0], prepare=lambda page: intercept_sockets(page, connect))
    customer.enter("Otto")
    customer.say("only once")
    customer.sees("only once")
    expect(customer.bubble("only once").locator(".note")).to_have_text("Sent")
    assert len(set(sent)) == 1
    customer.page.reload()
    customer.sees("only once")
    assert customer.texts() == ["only once"]


def test_page_leaves_a_silent_node(windows: Windows, urls: list[str]) -> None:
    """A ping must be answered within five seconds."""
    connections: list[str] = []
    pings: list[str] = []

    def connect(page: WebSocketRoute) -> None:
        server = page.connect_to_server()
        connections.append(page.url)
        silent = len(connections) == 1

        def to_server(message: str | bytes) -> None:
            if silent and json.loads(message)["key"] == Key.PING:
                pings.append(page.url)
            else:
                server.send(message)

        def to_page(message: str | bytes) -> None:
            if not silent or json.loads(message)["key"] == Key.WELCOME:
                page.send(message)

        page.on_message(to_server)
        server.on_message(to_page)

    def prepare(page: Page) -> None:
        page.clock.install()
        intercept_sockets(page, connect)

    customer = windows.named_customer(urls[0], "Paula", node=urls[0], prepare=prepare)
    customer.is_connected("n1")
    pin(customer.page, urls[1])
    customer.page.clock.run_for(PING_INTERVAL_MS)
    wait_for(customer, 1, pings)
    customer.page.clock.run_for(ANSWER_DEADLINE_MS)
    customer.page.clock.run_for(500)  # the maximum first backoff
    customer.is_connected("n2")
    assert len(connections) == 2


def test_the_queue_position_outlasts_a_short_gap(windows: Windows, urls: list[str]) -> None:
    connections: list[WebSocketRoute] = []

    def connect(page: WebSocketRoute) -> None:
        if not connections:  # later ones get no WELCOME
            page.connect_to_server()
        connections.append(page)

    def prepare(page: Page) -> None:
        now = time.time()
        page.clock.install(time=now - PATIENCE_S)
        page.clock.pause_at(now)
        intercept_sockets(page, connect)

    customer = windows.named_customer(urls[0], "Quinn", node=urls[0], prepare=prepare)
    customer.is_connected("n1")
    clock, position = customer.page.clock, customer.page.locator("#queue")
    connections[0].send(json.dumps({"key": Key.DESK, "data": {"here": True}}))
    connections[0].send(json.dumps({"key": Key.QUEUE, "data": {"ahead": 1}}))
    expect(position).to_have_text("1 person is ahead of you")
    connections[0].close(code=4001, reason="cut by the test")
    clock.run_for(1900)
    expect(position).to_have_text("1 person is ahead of you")
    clock.run_for(200)
    expect(position).to_be_empty()


def test_page_says_while_its_node_cannot_store(windows: Windows, urls: list[str]) -> None:
    connections: list[WebSocketRoute] = []

    def connect(socket: WebSocketRoute) -> None:
        socket.connect_to_server()
        connections.append(socket)

    customer = windows.customer(urls[0], prepare=lambda page: intercept_sockets(page, connect))
    customer.enter("Stella")
    expect(customer.status).to_have_text("Connected")
    for available, text in ((False, "Server problem; messages are delayed"), (True, "Connected")):
        connections[-1].send(json.dumps({"key": Key.STORAGE, "data": {"available": available}}))
        expect(customer.status).to_have_text(text)


def test_page_may_connect_to_a_listed_node_that_has_never_run(tmp_path: Path) -> None:
    def with_later_node(_name, config):
        later = {"name": "later", "http": "127.0.0.1:0", "url": "http://later.example"}
        return {**config, "nodes": [*config["nodes"], later]}

    with (
        ClusterProcesses(tmp_path, nodes=1, own_config=with_later_node) as cluster,
        urlopen(cluster.urls[0], timeout=PATIENCE_S) as page,
    ):
        assert "ws://later.example" in page.headers["Content-Security-Policy"]


def test_the_close_code_decides_whether_to_reconnect(windows: Windows, urls: list[str]) -> None:
    """A terminal close is explained, with a button to retry; below 4500 the page retries itself."""
    connections: list[WebSocketRoute] = []
    code = 4503

    def connect(socket: WebSocketRoute) -> None:
        connections.append(socket)
        socket.close(code=code)

    customer = windows.customer(urls[0], prepare=lambda page: intercept_sockets(page, connect))
    again = customer.page.get_by_role("button", name="Connect again")
    customer.enter("Quirin")
    expect(customer.status).to_have_text("Disconnected: the server does not accept this name")
    assert len(connections) == 1
    again.click()
    wait_for(customer, 2, connections)
    expect(customer.status).to_contain_text("Disconnected")

    code = 4001
    again.click()
    expect(customer.status).to_contain_text("Connection lost")
    expect(again).to_be_hidden()
    wait_for(customer, 2 + 3, connections)


def test_refused_input_is_explained_and_can_be_corrected(windows: Windows, urls: list[str]) -> None:
    """Covers invalid names and an empty message; names are normalised."""
    windows.expect_outage()  # the browser logs rejected requests as console errors
    customer = windows.customer(urls[0])
    for name, problem in REFUSED_NAMES.items():
        customer.enter(name)
        expect(customer.page.get_by_role("alert").first).to_contain_text(problem)
    customer.enter("  Zoe\u0301 ")
    expect(customer.page.get_by_text("You are Zo\u00e9")).to_be_visible()
    customer.say("it is me")
    customer.sees("it is me")
    assert customer.page.locator("#who").inner_text() == "Zo\u00e9"

    text = "\u001c"  # whitespace to Python, but not to browsers
    customer.say(text)
    refused = customer.page.locator('.message[data-state="refused"]')
    expect(refused).to_contain_text("Not sent: the message is empty")
    refused.get_by_role("button", name="Try again").click()
    expect(refused).to_contain_text("Not sent: the message is empty")
    refused.get_by_role("button", name="Delete").click()
    expect(refused).to_have_count(0)


def test_pages_lose_nothing_while_rate_limited(windows: Windows, tmp_path: Path) -> None:
    """Other clients at their address use up the limit."""
    refused: list[str] = []

    def refuse(route: Route) -> None:
        """Pass on a rejection; even during the flood, the node accepts some requests."""
        while (response := route.fetch()).status != TOO_MANY_REQUESTS:
            assert time.monotonic() < deadline
        route.fulfill(response=response)
        refused.append(response.url)

    def ask_too_much(url: str) -> None:
        while not refused and time.monotonic() < deadline:
            try:
                urlopen(f"{url}/api/online").close()
            except HTTPError as refusal:
                refusal.close()

    windows.expect_outage()  # the browser treats it as an outage
    limits = {**NO_LIMITS, "requests_per_address_per_s": 1}
    with ClusterProcesses(tmp_path, nodes=1, limits=limits) as cluster:
        (url,) = cluster.urls
        desk = windows.desk(url)
        customer = windows.customer(url)
        customer.page.route(ADDRESSES, refuse, times=1)
        deadline = time.monotonic() + PATIENCE_S
        with ThreadPoolExecutor(OTHERS) as others:
            for _ in range(OTHERS):
                others.submit(ask_too_much, url)
            customer.enter("Antje")
            wait_for(customer, 1, refused)
        customer.say("hello")
        customer.sees("hello")
        desk.select("Antje")
        desk.sees("hello")
