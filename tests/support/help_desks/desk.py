"""The base class of the help desk mocks. A mock serves in threads during a ``with`` block."""

import abc
import itertools
import threading
from collections import defaultdict
from collections.abc import Iterator
from typing import Any
from urllib.parse import quote

from tests.support.messengers.service import MockServer, Request, Response
from tests.support.resource import Resource

Json = dict[str, Any]
START_S = 1_546_300_800  # 2019-01-01
NOT_FOUND = Response({"error": "not found"}, 404)


class MockDesk(Resource):
    """One account. Tests number their customers from 1, and may change the returned records."""

    token = "mock-access-token"
    files_path: str

    def __init__(self) -> None:
        self.conversations: dict[int, Json] = {}
        self.items: dict[int, list[Json]] = defaultdict(list)
        self.user_ids: dict[int, str | int | None] = {}  # by customer; set before `start`
        self.requests: list[Request] = []
        self.files: dict[str, Response] = {}
        # The next responses for paths with this ending; None closes the connection.
        self.faults: dict[str, list[Response | None]] = {}
        self.ids = itertools.count(101)
        self.clock = itertools.count(START_S, 60)

    @abc.abstractmethod
    def start(self, customer: int, text: str, labels: tuple[str, ...] = ()) -> int:
        """Open a conversation with a customer's message, and return its id."""

    @abc.abstractmethod
    def write(self, conversation: int, text: str | None, **fields: Any) -> Json:
        """Write as the customer."""

    @abc.abstractmethod
    def answer(self, conversation: int, text: str | None, **fields: Any) -> Json: ...

    @abc.abstractmethod
    def note(self, conversation: int, text: str, **fields: Any) -> Json: ...

    @abc.abstractmethod
    def resolve(self, conversation: int) -> None: ...

    @abc.abstractmethod
    def rate(self, conversation: int, score: int, remark: str = "") -> None: ...

    @abc.abstractmethod
    def merge(self, conversation: int, other: int) -> None:
        """Give a conversation to the contact of another, as a merge of contacts does."""

    @abc.abstractmethod
    def attachment(self, name: str, content: bytes) -> Json: ...

    @abc.abstractmethod
    def respond(self, request: Request) -> Response: ...

    def fill(self, customers: int = 3) -> None:
        """Add two messages, a file, a note and a rating per customer, and one open question."""
        for customer in range(1, customers + 1):
            conversation = self.start(customer, f"Where is order {customer}?", ("shipping",))
            self.note(conversation, "Private: the warehouse lost it")
            receipt = self.attachment("your receipt.txt", b"Paid in full")
            self.answer(conversation, "It ships today.", attachments=[receipt])
            self.resolve(conversation)
            self.rate(conversation, 5, "Quick help")
        self.start(1, "Can I return it?")

    def host(self, name: str, content: bytes) -> str:
        """Return a URL that redirects to the file, as links to object storage do."""
        key = f"{next(self.ids)}/{quote(name)}"
        self.files[f"/storage/{key}"] = Response(content)
        self.files[f"{self.files_path}/{key}"] = Response(b"", 302, {"Location": f"/storage/{key}"})
        return f"{self.url}{self.files_path}/{key}"

    def held(self) -> Iterator[None]:
        with MockServer(self._serve) as server:
            self.url = f"http://127.0.0.1:{server.server_port}"
            threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
            try:
                yield
            finally:
                server.shutdown()
        assert all(request.method == "GET" for request in self.requests)

    def _serve(self, request: Request) -> Response | None:
        self.requests.append(request)
        for ending, responses in self.faults.items():
            if responses and request.path.endswith(ending):
                return responses.pop(0)
        return self.files.get(request.path) or self.respond(request)
