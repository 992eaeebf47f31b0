"""A bridge on the API channel. It uses none of our code, and the standard's own verifier."""

import base64
import json
import threading
import uuid
from concurrent.futures import Future
from pathlib import Path
from secrets import token_hex
from typing import Any

from standardwebhooks import Webhook, WebhookVerificationError

from tests.support.messengers.service import Fault, MockFile, MockService, Request, Response, Shown


class MockBridge(MockService):
    """Shows an answer once, however often it arrives."""

    kind = "api"

    def __init__(self, account: str | None = None, **capabilities: str) -> None:
        super().__init__(account)
        self.secrets = {"token": token_hex(20), "secret": f"whsec_{token_hex(22)}"}
        self.events: list[dict[str, Any]] = []  # with repeats, but without tests
        self._capabilities = capabilities
        self._taken: set[str] = set()
        self._locks: dict[str, threading.Lock] = {}

    @property
    def options(self) -> dict[str, str]:
        return {"url": f"{self.url}/answers", **self._capabilities}

    def settings(self, folder: Path, **changes: Any) -> dict[str, Any]:
        return {**super().settings(folder, **changes), "messenger_urls": {}}

    def address(self, customer: int) -> str:
        return f"user-{customer}"

    def write(self, customer: int, text: str, file: MockFile | None = None) -> str:
        user = {"id": self.address(customer), "name": f"Customer {customer}"}
        body: dict[str, Any] = {"user": user, "id": uuid.uuid4().hex, "text": text}
        if file:
            content = base64.b64encode(file.content).decode()
            body["files"] = [
                {"name": file.name, "contentType": file.content_type, "content": content}
            ]
        self.post("messages", body)
        return body["id"]

    def post(self, name: str, body: object) -> Future[Response | None]:
        path = f"/api/messengers/{self.account}/{name}"
        headers = {"Authorization": f"Bearer {self.secrets['token']}"}
        return self.push(path, json.dumps(body).encode(), headers)

    def respond(self, request: Request) -> Response:
        try:
            event = Webhook(self.secrets["secret"]).verify(request.body, dict(request.headers))
        except WebhookVerificationError:
            return Response(status=401)
        assert event["id"] == request.headers["Webhook-Id"]
        if event["kind"] != "test":
            self.events.append(event)
        with self._locks.setdefault(event["id"], threading.Lock()):  # a retry can overlap
            return self._show_once(event)

    def _show_once(self, event: dict[str, Any]) -> Response:
        if event["kind"] != "answer" or event["id"] in self._taken:
            return Response()
        match self.take(_shown(event)):
            case Fault.TOO_FAST:
                return Response(status=429, headers={"Retry-After": "1"})
            case Fault.REJECTED:
                return Response({"reason": "refused"}, 422)
        self._taken.add(event["id"])
        return Response()


def _shown(event: dict[str, Any]) -> Shown:
    if file := event["file"]:
        file = MockFile(file["name"], file["contentType"], base64.b64decode(file["content"]))
    buttons, quoted_id = tuple(event["buttons"]), event["replyTo"] or ""
    return Shown(event["userId"], event["text"], event["answerId"], file, buttons, quoted_id)
