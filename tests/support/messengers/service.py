"""The base class of the messenger mocks. A mock serves in threads during a ``with`` block."""

import abc
import email.parser
import email.policy
import enum
import http.client
import json
import random
import threading
import traceback
from collections import deque
from collections.abc import Callable, Iterable, Iterator, Mapping
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import closing, suppress
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, ClassVar, NamedTuple
from urllib.parse import parse_qsl, urlsplit

from tests.support.processes import PATIENCE_S
from tests.support.resource import Resource
from zmqchat.config.sections.messengers import format_secrets

RETRY_S = 0.1
PUSHERS = 8


class Fault(enum.Enum):
    """How a service fails to take an answer."""

    TOO_FAST = enum.auto()  # it asks for a later attempt
    REJECTED = enum.auto()  # for good: in the response or by a later status, as the service does
    NO_RESPONSE = enum.auto()  # the customer gets it, but the connection closes


class MockFile(NamedTuple):
    """An attachment, in either direction."""

    name: str
    content_type: str
    content: bytes


class Shown(NamedTuple):
    """A message of the shop, as the customer sees it."""

    address: str
    text: str
    outside_id: str = ""
    file: MockFile | None = None
    buttons: tuple[str, ...] = ()
    quoted_id: str = ""


class Request(NamedTuple):
    """A node's call to the service."""

    method: str
    path: str
    query: dict[str, str]
    headers: Message
    body: bytes

    def form(self) -> dict[str, Any]:
        """Decode a multipart body into strings and `MockFile` records."""
        head = f"Content-Type: {self.headers['Content-Type']}\r\n\r\n".encode()
        form = email.parser.BytesParser(policy=email.policy.HTTP).parsebytes(head + self.body)
        fields = {}
        for part in form.iter_parts():
            content, name = part.get_payload(decode=True), part.get_filename()
            value = MockFile(name, part.get_content_type(), content) if name else content.decode()
            fields[part.get_param("name", header="Content-Disposition")] = value
        return fields


class Response(NamedTuple):
    """The response of a service, or of a node to a push."""

    body: Any = b""  # anything but bytes is sent as JSON
    status: int = 200
    headers: Mapping[str, str] = {}


class MockService(Resource):
    """One account at a service. An exception in `respond` fails the test when the block ends."""

    kind: ClassVar[str]
    options: Mapping[str, str] = {}
    secrets: Mapping[str, str] = {}

    def __init__(self, account: str | None = None) -> None:
        self.account = account or self.kind  # its id in the settings
        self.nodes: Callable[[], Iterable[str]] = tuple  # the URLs that `push` chooses from
        self.repeats = 0.0  # the share of updates that arrive again although a node confirmed them
        self.faults: deque[Fault | None] = deque()  # of the next answers
        self.fault_of: Callable[[Shown], Fault | None] = self._next_fault  # it may block
        self.outage: Response | None = None  # replaces every response
        self.issued_secrets: list[str] = []  # such as access tokens; no log may contain them
        self.requests: list[Request] = []
        self.shown: list[Shown] = []
        self.stopped = threading.Event()
        self._errors: list[str] = []
        self._pushes: list[Future[Response | None]] = []

    @abc.abstractmethod
    def address(self, customer: int) -> str:
        """The service's id of a customer. Tests number their customers from 1."""

    @abc.abstractmethod
    def write(self, customer: int, text: str, file: MockFile | None = None) -> str:
        """Write as a customer, without waiting for a node. Return the message's outside id."""

    @abc.abstractmethod
    def respond(self, request: Request) -> Response:
        """Serve a node's request, in a separate thread. Pass each answer to `take`."""

    def settings(self, folder: Path, **changes: Any) -> dict[str, Any]:
        """Return the keys of nodes.yaml that connect this account."""
        file = folder / f"{self.account}.secrets"
        file.touch(0o600)
        file.write_text(format_secrets(self.secrets))
        account = {"id": self.account, "kind": self.kind, "options": dict(self.options)}
        return {
            "messengers": [{**account, "secrets_file": str(file), **changes}],
            "messenger_urls": {self.kind: self.url},
        }

    @property
    def hook_path(self) -> str:
        return f"/api/messengers/{self.account}/hook"

    @property
    def is_idle(self) -> bool:
        """Whether the nodes have confirmed all updates."""
        return all(push.done() for push in self._pushes)

    def texts(self, customer: int) -> list[str]:
        return [one.text for one in self.shown if one.address == self.address(customer)]

    def take(self, answer: Shown) -> Fault | None:
        """Show an answer to its customer, unless the result is `TOO_FAST` or `REJECTED`.

        After `NO_RESPONSE`, continue as after a success: the response is discarded.
        """
        fault = self.fault_of(answer)
        if fault in (None, Fault.NO_RESPONSE):
            self.shown.append(answer)
        _current.is_cut = fault is Fault.NO_RESPONSE
        return fault

    def push(
        self, path: str, body: bytes, headers: Mapping[str, str] | None = None
    ) -> Future[Response | None]:
        """Post to random nodes in the background, and retry after no response, 429 or 5xx.

        Pushes overtake each other, unless the caller waits for each result.
        """
        for _ in range(1 + (random.random() < self.repeats)):
            push = self._pushers.submit(self._push, path, body, headers or {})
            self._pushes.append(push)
        return push

    def held(self) -> Iterator[None]:
        with MockServer(self._serve) as server, ThreadPoolExecutor(PUSHERS) as self._pushers:
            self.url = f"http://127.0.0.1:{server.server_port}"
            threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
            try:
                yield
            finally:
                self.stopped.set()
                server.shutdown()
                assert not self._errors, self._errors[0]

    def _next_fault(self, _answer: Shown) -> Fault | None:
        with suppress(IndexError):
            return self.faults.popleft()
        return None

    def _serve(self, request: Request) -> Response | None:
        self.requests.append(request)
        _current.is_cut = False
        if self.stopped.is_set():
            return None
        try:
            response = self.outage or self.respond(request)
        except Exception:  # noqa: BLE001 - reported by `held`
            self._errors.append(traceback.format_exc())
            return Response(status=500)
        return None if _current.is_cut else response

    def _push(self, path: str, body: bytes, headers: Mapping[str, str]) -> Response | None:
        while not self.stopped.is_set():
            with suppress(OSError, http.client.HTTPException, IndexError):
                response = _post(random.choice(list(self.nodes())), path, body, headers)
                if response.status < 500 and response.status != 429:
                    return response
            self.stopped.wait(RETRY_S)
        return None


def _post(url: str, path: str, body: bytes, headers: Mapping[str, str]) -> Response:
    with closing(http.client.HTTPConnection(urlsplit(url).netloc, timeout=PATIENCE_S)) as link:
        link.request("POST", path, body, dict(headers))
        response = link.getresponse()
        return Response(response.read(), response.status, dict(response.headers))


_current = threading.local()  # the request that this thread serves


class MockServer(ThreadingHTTPServer):
    """Serves on a free port. Without a response, it closes the connection."""

    request_queue_size = 128

    def __init__(self, serve: Callable[[Request], Response | None]) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.serve = serve


class _Handler(BaseHTTPRequestHandler):
    server: MockServer
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self) -> None:
        with suppress(ConnectionError):  # a killed node
            super().handle()

    def do_GET(self) -> None:
        url, size = urlsplit(self.path), int(self.headers.get("Content-Length", 0))
        body = self.rfile.read(size)
        request = Request(self.command, url.path, dict(parse_qsl(url.query)), self.headers, body)
        if len(body) == size and (response := self.server.serve(request)):
            self._write(*response)
        else:
            self.close_connection = True

    def do_POST(self) -> None:
        self.do_GET()

    def _write(self, body: Any, status: int, headers: Mapping[str, str]) -> None:
        if not isinstance(body, bytes):
            body = json.dumps(body).encode()
            headers = {"Content-Type": "application/json", **headers}
        self.send_response_only(status)
        for name, value in {"Content-Length": str(len(body)), **headers}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)
