"""A local server in place of Hugging Face, for every test in this folder."""

import contextlib
import threading
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from tests.support.model import SOURCE


class HubHandler(BaseHTTPRequestHandler):
    """Redirects to a file, as the real hub does. Each download takes one of the hub's faults."""

    def do_GET(self):
        hub, name = self.server, self.path.rpartition("/")[2]
        if "/resolve/main/" in self.path:
            return self.begin(302, {"Location": f"/files/{name}"})
        hub.requests.append(self.headers)
        fault = hub.faults.pop(0) if hub.faults else None
        if isinstance(fault, int):
            return self.begin(fault, {})
        wanted = self.headers["Range"] if fault != "no ranges" else None
        start = int(wanted[len("bytes=") : -1]) if wanted else 0
        with (hub.folder / name).open("rb") as file, contextlib.suppress(ConnectionError):
            self.begin(206 if start else 200, {"Content-Length": file.seek(0, 2) - start})
            count = {"cut": 100, "stall": 20_000_000}.get(fault)
            self.connection.sendfile(file, start, count)
            if fault == "stall":
                self.connection.recv(1)  # until the client disconnects
        return None

    def begin(self, status, headers):
        self.send_response_only(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()


@pytest.fixture(autouse=True)
def hub(monkeypatch):
    with HTTPServer(("127.0.0.1", 0), HubHandler) as server:
        server.folder, server.faults, server.requests = SOURCE, [], []
        server.address = f"127.0.0.1:{server.server_port}"
        monkeypatch.setenv("HF_ENDPOINT", f"http://{server.address}")
        for variable in ("http_proxy", "HTTP_PROXY", "no_proxy", "NO_PROXY"):
            monkeypatch.delenv(variable, raising=False)
        thread = threading.Thread(target=server.serve_forever, args=[0.02])
        thread.start()
        yield server
        server.shutdown()
        thread.join()
