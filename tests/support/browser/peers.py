"""Synchronous protocol clients that play the other side of a conversation, cheaper than a page."""

import uuid
from contextlib import ExitStack
from http import HTTPStatus
from typing import Any

from tornado.httpclient import AsyncHTTPClient

from tests.support.accounts import (
    Person,
    address_for,
    ask,
    bearer,
    connected_at,
    cookie_of,
    data_of,
    visitor,
)
from tests.support.client import DESK, Event, V1Client, socket_address, until
from tests.support.loop_thread import LoopThread
from tests.support.processes import PATIENCE_S
from zmqchat.client.events import encode
from zmqchat.protocol.client_events import ClientEvent, Key, Send


class Peer:
    """A connected customer or agent. It does not reconnect, load history or mark messages as read.

    Playwright runs no route handlers while a method blocks: before waiting here for a message from
    an intercepted page, wait on that page until the message is stored.
    """

    def __init__(self, thread: LoopThread, url: str, person: Person, client: V1Client) -> None:
        self.user = person.user
        self._thread = thread
        self._url = url
        self._person = person
        self._client = client

    def say(self, *texts: str, to: str = DESK) -> None:
        """Send messages and wait until they are stored; an agent passes the customer's account."""
        acks = len(self.received(Key.ACK))
        sender = self.user if to == DESK else DESK
        for text in texts:
            self.send(Send(text, sender, to, uuid.uuid4().hex))
        self._thread.wait(self._client.wait_for(Key.ACK, acks + len(texts)))

    def send(self, event: ClientEvent) -> None:
        self._thread.wait(self._client.send_raw(encode(event)))

    def sees(self, text: str) -> Event:
        """Wait for a message, assert that it arrived once, and return it."""
        self._thread.wait(until(f"message {text!r}", lambda: text in self.texts(), self.texts))
        (message,) = (data for data in self.received(Key.MESSAGE) if data["msg"] == text)
        return message

    def texts(self) -> list[str]:
        return [data["msg"] for data in self.received(Key.MESSAGE)]

    def received(self, key: int) -> list[Event]:
        """Return the data of the events with this key."""
        return [event["data"] for event in self._client.of(key)]

    def request(self, path: str, body: object = None) -> Any:
        """GET a path, or POST if there is a body. In open mode the path must name the user."""
        return data_of(self._thread.wait(ask(self._url + path, self._person, body)))

    def mark_done(self, user: str, last_text: str) -> None:
        """Mark a conversation as done once this agent has received its last message."""
        seq = self.sees(last_text)["seq"]
        self.request(f"/api/conversations/{user}/case", {"act": "done", "seq": seq})

    def close(self) -> None:
        self._thread.wait(self._client.close())


class Peers:
    """Connects peers: in open mode to the given node, in accounts mode to any node."""

    def __init__(self) -> None:
        self._cleanup = ExitStack()
        self._thread: LoopThread | None = None

    def customer(self, url: str, name: str, *texts: str) -> Peer:
        """Connect a customer in either mode, and send the texts."""
        thread = self._start()
        probe = thread.wait(ask(f"{url}/chatMsg/getWebSocketAddress/{DESK}"))
        is_open = probe.code == HTTPStatus.OK
        peer = self._connect(url, Person(name, {}) if is_open else thread.wait(visitor(url, name)))
        peer.say(*texts)
        return peer

    def second_device(self, url: str, identity: dict[str, Any]) -> Peer:
        """Connect the customer of a page's `identity` again."""
        return self._connect(url, bearer(identity["user"], identity["token"]))

    def absent_customer(self, url: str, name: str, text: str) -> None:
        """Write over REST, as a customer who is not in the chat."""
        thread = self._start()
        person = thread.wait(visitor(url, name))
        data_of(thread.wait(ask(f"{url}/api/messages", person, {"msg": text})))

    def agent(self, url: str, link: str | None = None) -> Peer:
        """Connect the desk in open mode, or an agent with the token of a sign-in link."""
        if link is None:
            return self._connect(url, Person(DESK, {}))
        return self._connect(url, self._sign_in(url, link))

    def absent_agent(self, url: str, link: str, text: str, *, to: str) -> None:
        """Answer over REST, as an agent who has no page open."""
        body = {"msg": text, "receiver": to}
        data_of(self._start().wait(ask(f"{url}/api/messages", self._sign_in(url, link), body)))

    def _sign_in(self, url: str, link: str) -> Person:
        response = self._start().wait(ask(f"{url}/api/sign-in", body={"link": link}))
        me = data_of(response)
        headers = {"Cookie": cookie_of(response), "X-XSRF-Token": me["xsrf"]}
        return Person(me["user"], headers)

    def close(self) -> None:
        self._cleanup.close()
        self._thread = None

    def _start(self) -> LoopThread:
        if self._thread is None:
            # A longer timeout than the coroutines' own, whose errors are more informative.
            thread = self._thread = self._cleanup.enter_context(LoopThread("peers", 2 * PATIENCE_S))
            self._cleanup.callback(lambda: thread.wait(_close_http_client()))
        return self._thread

    def _connect(self, url: str, person: Person) -> Peer:
        thread = self._start()
        if person.headers:
            address = thread.wait(address_for(url, person))
        else:
            address = socket_address(url, person.user)
        peer = Peer(thread, url, person, thread.wait(connected_at(address, person)))
        self._cleanup.callback(peer.close)
        return peer


async def _close_http_client() -> None:
    AsyncHTTPClient().close()
