"""A relay to a database server that records requests, and can change or cut them."""

import contextlib
import re
import socket
import socketserver
import threading
from collections.abc import Callable
from typing import NamedTuple

_STATEMENT = re.compile(r"(?:'(?:[^'\\]|\\.)*'|[^;'])+", re.DOTALL)
_QUERY, _SET_OPTION = b"\x03", b"\x1b"


class Change(NamedTuple):
    """What the server gets instead of a request."""

    statements: list[str]
    loses_response: bool = False  # the server runs them, and then the connection ends


class SqlRelay(socketserver.ThreadingTCPServer):
    """Use it as a context manager. The protocol must be unencrypted, as it is on loopback."""

    def __init__(self, server_port: int) -> None:
        super().__init__(("127.0.0.1", 0), _Connection)
        self.server_port = server_port
        self.requests: list[list[str]] = []  # the statements of each
        self.change: Callable[[list[str]], Change | None] = lambda _: None
        self.has_own_ids = False  # like a proxy that interprets the protocol
        self.refuses_options = False

    def __enter__(self) -> SqlRelay:
        threading.Thread(target=self.serve_forever, args=(0.01,)).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.shutdown()
        self.server_close()

    def reroute(self, url: str) -> str:
        return url.replace(f":{self.server_port}/", f":{self.server_address[1]}/")


class _Connection(socketserver.StreamRequestHandler):
    server: SqlRelay
    disable_nagle_algorithm = True

    def handle(self) -> None:
        self._loses_response = False
        with socket.create_connection(("127.0.0.1", self.server.server_port)) as link:
            link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            responses = threading.Thread(target=self._pass_responses, args=(link,))
            responses.start()
            with contextlib.suppress(OSError):
                self._pass_requests(link)
            with contextlib.suppress(OSError):
                link.shutdown(socket.SHUT_WR)
            responses.join()

    def _pass_requests(self, link: socket.socket) -> None:
        while len(header := self.rfile.read(4)) == 4:
            body = self.rfile.read(int.from_bytes(header[:3], "little"))
            if header[3] == 0 and body.startswith(_QUERY):
                statements = _STATEMENT.findall(body[1:].decode())
                self.server.requests.append(statements)
                if change := self.server.change(statements):
                    self._loses_response = change.loses_response
                    body = _QUERY + ";".join(change.statements).encode()
            elif header[3] == 0 and body.startswith(_SET_OPTION) and self.server.refuses_options:
                body = _SET_OPTION + b"\x09\0"  # the server knows no such option
            link.sendall(len(body).to_bytes(3, "little") + header[3:] + body)
            if self._loses_response:
                return

    def _pass_responses(self, link: socket.socket) -> None:
        with contextlib.suppress(OSError):
            greeting = bytearray(link.recv(65536))
            if self.server.has_own_ids:
                greeting[greeting.index(0, 5) + 4] ^= 0x40  # the id follows the version's text
            self.wfile.write(greeting)
            while data := link.recv(65536):
                if not self._loses_response:
                    self.wfile.write(data)
        with contextlib.suppress(OSError):
            self.connection.shutdown(socket.SHUT_RDWR)
