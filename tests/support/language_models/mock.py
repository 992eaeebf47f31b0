"""An OpenAI-compatible endpoint on this machine, with the quirks of real ones as options."""

import contextlib
import json
import re
import socket
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any, Self

from zmqchat.features.assist.discovery import TEST_PROMPT

Body = dict[str, Any]


def _prompt(body: Body) -> str:
    return "\n".join(message["content"] for message in body["messages"])


def _error(status: int, message: str) -> tuple[int, Body]:
    return status, {"error": {"message": message, "code": None}}


class MockModel(ThreadingHTTPServer):
    """Serves in a thread during a ``with`` block. A word, or any other byte, is one token.

    A prompt beyond ``context`` is refused, or silently shortened if ``cuts`` is set.
    ``refuses`` has the status for each unsupported parameter.
    """

    request_queue_size = 128

    def __init__(
        self,
        context: int = 32_768,
        *,
        cuts: bool = False,
        key: str = "",
        refuses: dict[str, int] | None = None,
    ) -> None:
        super().__init__(("127.0.0.1", 0), _ModelHandler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.config = {"url": self.url, "model": "mock", "internal": True}
        self.context, self.cuts, self.key, self.refuses = context, cuts, key, refuses or {}
        self.path = "/v1/chat/completions"
        self.reply: Any = "OK"  # a text, a JSON object, or a function of the request's body
        self.message: Body = {}  # replaces fields of the response's message
        self.finish_reason = "stop"
        self.reports_usage = True
        self.min_output = 0  # a lower limit is refused, as by OpenAI's reasoning models
        self.hidden_tokens = 0  # reasoning that uses up the output limit unseen, as at Gemini
        self.quota = float("inf")  # requests until status 429
        self.response: tuple[int, Any] | None = None  # replaces the status and the body
        self.requests: list[Body] = []  # without those of the connection test
        self.hanging = self.aborted = 0
        self._hangs_from: float = float("inf")
        self._lock = threading.Lock()

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.release()
        self.shutdown()
        self.server_close()

    @property
    def prompts(self) -> list[str]:
        return [_prompt(body) for body in self.requests]

    def hang(self, from_chars: int = 0) -> None:
        self._hangs_from = from_chars

    def release(self) -> None:
        self._hangs_from = float("inf")

    def wait(self, body: Body, connection: socket.socket) -> bool:
        """Wait for `release`; return False if the client disconnects first."""
        size, is_open = len(_prompt(body)), True
        if size < self._hangs_from:
            return True
        with self._lock:
            self.hanging += 1
        connection.settimeout(0.2)
        while is_open and size >= self._hangs_from:
            with contextlib.suppress(TimeoutError):
                with contextlib.suppress(ConnectionError):
                    connection.recv(1)
                is_open = False
        connection.settimeout(None)
        with self._lock:
            self.hanging -= 1
            self.aborted += not is_open
        return is_open

    def respond(self, path: str, authorization: str | None, body: Body) -> tuple[int, Any]:
        tokens = len(re.findall(rb"[A-Za-z]+|\S", _prompt(body).encode())) + 10
        output = body.get("max_tokens") or body["max_completion_tokens"]
        if path != self.path:
            return 404, b"404 page not found"
        if self.key and authorization != f"Bearer {self.key}":
            return _error(401, f"incorrect key: {authorization}")
        self.quota -= 1
        if self.quota < 0:
            return _error(429, "too many requests per minute")
        for name in self.refuses.keys() & body.keys():
            return _error(self.refuses[name], f"unsupported parameter: {name}")
        if output < self.min_output:
            return _error(400, "the output limit was reached")
        if tokens + output > self.context and not self.cuts:
            return _error(400, "the request exceeds the available context size")
        return self.response or (200, self._complete(body, min(tokens, self.context), output))

    def _complete(self, body: Body, tokens: int, limit: int) -> Body:
        reply = "OK" if TEST_PROMPT in _prompt(body) else self.reply
        reply = reply(body) if callable(reply) else reply
        content = reply if isinstance(reply, str) else json.dumps(reply)
        finish_reason = self.finish_reason
        hidden = min(self.hidden_tokens, limit)
        words = re.findall(r"\s*\S+", content)
        if len(words) > limit - hidden:
            words = words[: limit - hidden]
            content = "".join(words) or None
            finish_reason = "length"
        message = {"role": "assistant", "content": content} | self.message
        usage = {
            "prompt_tokens": tokens,
            "completion_tokens": len(words),
            "total_tokens": tokens + hidden + len(words),
        }
        return {
            "choices": [{"index": 0, "message": message, "finish_reason": finish_reason}],
            "usage": usage if self.reports_usage else None,
        }


class _ModelHandler(BaseHTTPRequestHandler):
    server: MockModel

    def do_POST(self) -> None:
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if TEST_PROMPT not in _prompt(body):
            self.server.requests.append(body)
        if not self.server.wait(body, self.connection):
            return
        status, content = self.server.respond(self.path, self.headers["Authorization"], body)
        data = content if isinstance(content, bytes) else json.dumps(content).encode()
        with contextlib.suppress(ConnectionError):
            self.send_response_only(status)
            self.send_header("Content-Length", str(len(data)))
            self.end_headers()
            self.wfile.write(data)
