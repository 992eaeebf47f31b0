"""REST calls, argument checks and a webhook server for the examples beside this file."""

import base64
import hmac
import json
import os
import re
import sys
import time
from collections.abc import Callable
from email.message import Message
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.error import HTTPError
from urllib.parse import quote, urlencode
from urllib.request import Request, urlopen

TIMEOUT_S = 30
MAX_EVENT_BYTES = 1024 * 1024


class RefusalError(Exception):
    """A node's refusal. Branch on `code` and `reason`, never on the text."""

    def __init__(self, body: dict[str, Any]) -> None:
        super().__init__(body.get("msg"))
        self.code = body.get("error")
        self.reason = body.get("reason")


def call(*path: str, body: object = None, root: str = "api", **query: object) -> Any:
    """GET a path below the root, or POST the body to it. Return the decoded response."""
    encoded = "/".join(quote(part, safe="") for part in (root, *path))
    url = f"{os.environ['ZMQCHAT_URL'].rstrip('/')}/{encoded}?{urlencode(query, doseq=True)}"
    data = None if body is None else json.dumps(body).encode()
    request = Request(url, data, {"Content-Type": "application/json"})  # noqa: S310 - your own URL
    request.add_unredirected_header("Authorization", f"Bearer {os.environ['ZMQCHAT_TOKEN']}")
    while True:
        try:
            with urlopen(request, timeout=TIMEOUT_S) as response:  # noqa: S310
                return json.load(response)
        except HTTPError as error:
            with error:
                if error.headers.get_content_type() != "application/json":  # from a proxy
                    raise
                if error.code != HTTPStatus.TOO_MANY_REQUESTS:
                    raise RefusalError(json.load(error)) from None
            time.sleep(float(error.headers.get("Retry-After", 1)))


def run(main: Callable[[list[str]], None]) -> None:
    """Call `main` with the arguments. A failure ends with its explanation and the status 1."""
    if sys.argv[1:]:  # otherwise `main` prints its usage
        check_environment()
    try:
        main(sys.argv[1:])
    except (RefusalError, OSError) as error:
        sys.exit(str(error))


def check_environment() -> None:
    if not os.environ.get("ZMQCHAT_URL", "").startswith(("https://", "http://")):
        sys.exit("ZMQCHAT_URL: expected the desk's address, such as https://chat.example.com")
    if not re.fullmatch(r"[!-~]+", os.environ.get("ZMQCHAT_TOKEN", "")):
        sys.exit("ZMQCHAT_TOKEN: expected a token")


def check_teams(teams: list[str]) -> None:
    known = [team["id"] for team in call("teams")["data"]["teams"]]
    for team in teams:
        if team not in known:
            sys.exit(f"unknown team {team!r}; existing teams: {', '.join(known) or 'none'}")


def parse_port(text: str) -> int:
    if not (text.isdecimal() and 0 < int(text) < 2**16):
        sys.exit(f"expected a port from 1 to 65535, not {text!r}")
    return int(text)


def is_genuine(headers: Message, body: bytes, secret: bytes) -> bool:
    """Whether a node sent this, within the last five minutes."""
    sent_at = headers.get("Webhook-Timestamp", "")
    signed = f"{headers.get('Webhook-Id', '')}.{sent_at}.".encode() + body
    digest = base64.b64encode(hmac.digest(secret, signed, "sha256"))
    given = headers.get("Webhook-Signature", "").encode()
    return hmac.compare_digest(given, b"v1," + digest) and abs(time.time() - int(sent_at)) < 300


def listen(port: int, handle: Callable[[dict[str, Any]], None]) -> None:
    """Pass each webhook event to `handle`. If that raises, the node sends the event again."""
    secret = os.environ.get("WEBHOOK_SECRET", "").encode()
    if not secret:
        raise SystemExit("WEBHOOK_SECRET is empty")

    class Handler(BaseHTTPRequestHandler):
        timeout = TIMEOUT_S

        def do_POST(self) -> None:
            size = int(self.headers.get("Content-Length", 0))
            body = self.rfile.read(size) if 0 < size <= MAX_EVENT_BYTES else b""
            if not is_genuine(self.headers, body, secret):
                self.send_error(HTTPStatus.UNAUTHORIZED)
                return
            event = json.loads(body)
            if not event.get("test"):
                handle(event)
            self.send_response(HTTPStatus.NO_CONTENT)
            self.end_headers()

    with ThreadingHTTPServer(("127.0.0.1", port), Handler) as server:
        print("listening on port", port, flush=True)
        server.serve_forever()
