"""A push service on this machine that checks and decrypts requests.

Nodes need ``alerts: {internal_push: true}`` to reach it.
"""

import json
import re
import secrets
import threading
import time
from collections.abc import Callable
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Self

import http_ece
import jwt
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
from jwt.utils import base64url_decode, base64url_encode


class Subscriber:
    """A subscribed browser. ``answer`` returns each status; it runs in a thread, and may block."""

    def __init__(self, endpoint: str, server_key: str | None) -> None:
        self.server_key = server_key
        self.answer: Callable[[], int] = lambda: 201
        self.response_headers: dict[str, str] = {}
        self.requests: list[Message] = []  # the headers of all attempts
        self.messages: list[dict[str, Any]] = []  # accepted and decrypted
        self._key = ec.generate_private_key(ec.SECP256R1())
        self._auth = secrets.token_bytes(16)
        point = self._key.public_key().public_bytes(Encoding.X962, PublicFormat.UncompressedPoint)
        keys = {"p256dh": point, "auth": self._auth}
        # The result of PushSubscription.toJSON():
        self.subscription: dict[str, Any] = {
            "endpoint": endpoint,
            "expirationTime": None,
            "keys": {name: base64url_encode(key).decode() for name, key in keys.items()},
        }

    def receive(self, headers: Message, body: bytes) -> int:
        self.requests.append(headers)
        status = self.answer()
        if status == 201:
            content = http_ece.decrypt(body, private_key=self._key, auth_secret=self._auth)
            self.messages.append(json.loads(content))
        return status


class PushService(ThreadingHTTPServer):
    """Serves in a thread during a ``with`` block."""

    request_queue_size = 64

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _PushHandler)
        self.origin = f"http://127.0.0.1:{self.server_port}"
        self._subscribers: dict[str, Subscriber] = {}

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def subscribe(self, server_key: str | None = None) -> Subscriber:
        """Without ``server_key``, any correctly signed request is accepted."""
        path = f"/push/{secrets.token_hex(8)}"
        self._subscribers[path] = Subscriber(self.origin + path, server_key)
        return self._subscribers[path]

    def push(self, path: str, headers: Message, body: bytes) -> tuple[int, dict[str, str]]:
        subscriber = self._subscribers[path]
        if not self._is_authorized(headers["Authorization"], subscriber):
            return 403, {}
        if len(body) > 4096:
            return 413, {}
        if not all(re.fullmatch(rule, headers.get(name, "")) for name, rule in _HEADERS.items()):
            return 400, {}
        return subscriber.receive(headers, body), subscriber.response_headers

    def _is_authorized(self, header: str, subscriber: Subscriber) -> bool:
        token, key = header.removeprefix("vapid t=").split(", k=")
        public = ec.EllipticCurvePublicKey.from_encoded_point(ec.SECP256R1(), base64url_decode(key))
        claims = jwt.decode(token, jwt.Key.load(public, "ES256"), audience=self.origin)
        return (
            subscriber.server_key in (None, key)
            and claims["exp"] <= time.time() + 86_400
            and claims["sub"].startswith(("mailto:", "https://"))
        )


_HEADERS = {
    "TTL": r"\d+",
    "Topic": r"[\w-]{0,32}",
    "Urgency": "very-low|low|normal|high",
    "Content-Encoding": "aes128gcm",
}


class _PushHandler(BaseHTTPRequestHandler):
    server: PushService

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        status, headers = self.server.push(self.path, self.headers, body)
        self.send_response_only(status)
        for name, value in {"Content-Length": "0", **headers}.items():
            self.send_header(name, value)
        self.end_headers()
