"""The site on port 80: it answers the authority's challenge, and redirects all else to HTTPS."""

import contextlib
import string
from pathlib import Path
from typing import override
from urllib.parse import quote

from tornado.web import Application, RequestHandler


class AcmeChallengeHandler(RequestHandler):
    """Answers from a file, since the order may be that of another node."""

    @override
    def initialize(self, file: Path) -> None:
        self._file = file

    @override
    def get(self, token: str) -> None:
        with contextlib.suppress(FileNotFoundError):
            answer = self._file.read_text(encoding="ascii")
            if answer.startswith(f"{token}."):
                self.set_header("Content-Type", "application/octet-stream")
                self.write(answer)
                return
        self.set_status(404)


class HttpsRedirectHandler(RequestHandler):
    """Redirects to the configured URL, whatever host the request names."""

    @override
    def initialize(self, url: str) -> None:
        self._url = url

    @override
    def prepare(self) -> None:
        target = quote(self.request.uri or "/", safe=string.punctuation, encoding="latin-1")
        self.redirect(self._url + target, status=308)


def make_challenge_app(challenge: Path, url: str) -> Application:
    return Application(
        [
            (r"/\.well-known/acme-challenge/([\w-]+)", AcmeChallengeHandler, {"file": challenge}),
            (r"/.*", HttpsRedirectHandler, {"url": url}),
        ],
        log_function=lambda _: None,  # most requests are from scanners
    )
