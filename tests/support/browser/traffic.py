"""Records and alters the traffic between a page and its nodes."""

import json
import time
from collections.abc import Callable, Iterable, Sequence
from typing import Any

from playwright.sync_api import Page, Request, Route, WebSocketRoute

from tests.support.browser.pages import QUESTIONS, ChatPage
from tests.support.client import DESK
from tests.support.processes import PATIENCE_S
from zmqchat.protocol.client_events import Key

SOCKETS = "**/websocket/**"

Event = dict[str, Any]


class Wire:
    """One connection of a page; events can be blocked, or answered on behalf of the node."""

    def __init__(self, route: WebSocketRoute, traffic: Traffic) -> None:
        self.number = len(traffic.wires) + 1
        self.sent: list[Event] = []  # by the page
        self.received: list[Event] = []  # from the node
        self._route = route
        self._server = route.connect_to_server()
        self._traffic = traffic
        route.on_message(self._to_server)
        self._server.on_message(self._to_page)

    def answer(self, event: Event) -> None:
        """Send the page an event."""
        self._route.send(json.dumps(event))

    def close(self, code: int = 4001) -> None:
        """End the connection, as a node would."""
        self._route.close(code=code)

    def _to_server(self, text: str | bytes) -> None:
        event = json.loads(text)
        self.sent.append(event)
        if self._traffic.lets_out(self, event):
            self._server.send(text)

    def _to_page(self, text: str | bytes) -> None:
        event = json.loads(text)
        self.received.append(event)
        if self._traffic.lets_in(self, event):
            self._route.send(text)


def everything(_wire: Wire, _event: Event) -> bool:
    """Let every event pass."""
    return True


def all_except(*keys: int) -> Callable[[Wire, Event], bool]:
    """Block these events, and the rows from which a desk would learn the same."""
    return lambda _wire, event: event["key"] not in {*keys, Key.LISTS}


NO_VERDICTS = f"""{{
    const send = window.fetch, questions = new RegExp({json.dumps(QUESTIONS.pattern)});
    window.fetch = (url, options) =>
        questions.test(url) ? Promise.reject(new TypeError("no answer")) : send(url, options);
}}"""


def intercept_sockets(page: Page, connect: Callable[[WebSocketRoute], None]) -> None:
    """Frames then pass only while the test calls Playwright, so a node would report them lost."""
    page.add_init_script(NO_VERDICTS)
    page.route_web_socket(SOCKETS, connect)


class Traffic:
    """All connections of a page, in order; ``lets_out`` and ``lets_in`` say which events pass."""

    def __init__(
        self,
        *,
        lets_out: Callable[[Wire, Event], bool] = everything,
        lets_in: Callable[[Wire, Event], bool] = everything,
    ) -> None:
        self.wires: list[Wire] = []
        self.lets_out = lets_out
        self.lets_in = lets_in

    def prepare(self, page: Page) -> None:
        """Watch a page that is about to be loaded."""
        intercept_sockets(page, lambda route: self.wires.append(Wire(route, self)))

    def sent(self, key: int) -> list[Event]:
        """The data of all events with this key that the page has sent, on any connection."""
        return [event["data"] for wire in self.wires for event in wire.sent if event["key"] == key]

    def received(self, key: int) -> list[Event]:
        """The data of all events with this key that nodes have sent."""
        wires = self.wires
        return [event["data"] for wire in wires for event in wire.received if event["key"] == key]


class RequestLog:
    """Records a page's REST requests and their credentials."""

    def __init__(self) -> None:
        self._requests: list[Request] = []

    def prepare(self, page: Page) -> None:
        """Watch a page that is about to be loaded."""
        page.on("request", self._note)

    def urls(self, part: str) -> list[str]:
        """All requested URLs that contain this part."""
        return [request.url for request in self._of(part)]

    def bodies(self, part: str) -> list[Any]:
        """The bodies posted to matching URLs."""
        return [request.post_data_json for request in self._of(part)]

    def proofs(self, part: str) -> list[str | None]:
        """The Authorization headers sent to matching URLs."""
        return [request.headers.get("authorization") for request in self._of(part)]

    def _note(self, request: Request) -> None:
        if not QUESTIONS.search(request.url):
            self._requests.append(request)

    def _of(self, part: str) -> list[Request]:
        return [request for request in self._requests if part in request.url]


def wait_for(
    page: ChatPage | Page, count: int, seen: Sequence[object] | Callable[[], Sequence[object]]
) -> None:
    """Wait until this many were seen; meanwhile, the page's route handlers run."""
    tab = page.page if isinstance(page, ChatPage) else page
    deadline = time.monotonic() + PATIENCE_S
    while len(seen() if callable(seen) else seen) < count:
        assert time.monotonic() < deadline, f"expected {count} items"
        tab.wait_for_timeout(20)


NO_TIMEOUTS = """{
    const send = window.fetch;
    window.fetch = (url, options) => send(url, { ...options, signal: null });
    undefined;
}"""


def disable_timeouts(page: Page) -> None:
    """Keep a page from aborting the requests that a test holds, however slow the machine is."""
    page.add_init_script(NO_TIMEOUTS)
    page.evaluate(NO_TIMEOUTS)


def message(seq: int, time: str, sender: str = DESK, agent: str | None = None) -> dict[str, Any]:
    """Build a message in the history format."""
    names = {"conversation": "x", "sender": sender, "receiver": "x", "agent": agent}
    rest = {"createTime": time, "clientId": None, "kind": "text"}
    return {"id": f"{seq:016x}", "seq": seq, "msg": f"m{seq}", **names, **rest}


NO_COMPARISON = f"""{{
    const send = WebSocket.prototype.send;
    WebSocket.prototype.send = function (text) {{
        const event = JSON.parse(text);
        if (event.key === {Key.RESUME:d}) delete event.data.newest;
        send.call(this, JSON.stringify(event));
    }};
}}"""


def with_history(page: Page, messages: Iterable[dict[str, Any]]) -> None:
    """Answer every history request with these messages.

    The node lacks them, so it is not asked to compare them. Otherwise, a page whose history
    arrives before its WELCOME would conclude that they were lost, and clear its screen.
    """
    page.add_init_script(NO_COMPARISON)
    data = list(messages)

    def answer(route: Route) -> None:
        route.fulfill(json={"code": 1, "msg": "ok", "data": data, "hasMore": False})

    page.route("**/getHistoryChat/**", answer)


def omit_field(page: Page, pattern: str, field: str) -> None:
    """Respond like a node of the last release, so that the page must request this separately."""

    def respond(route: Route) -> None:
        response = route.fetch()
        body = response.json()
        body.pop(field, None)
        route.fulfill(response=response, json=body)

    page.route(pattern, respond)
