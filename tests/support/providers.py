"""Imitates the responses of commercial object stores. All other requests pass on to Garage."""

import contextlib
import http.client
import http.server
import threading

from zmqchat.config import Config
from zmqchat.config.sections.data import Files
from zmqchat.store.objects.bucket import open_bucket


def s3_error(status, code, message=""):
    body = f"<Error><Code>{code}</Code><Message>{message}</Message></Error>".encode()
    return status, {"content-length": str(len(body))}, body


class _Handler(http.server.BaseHTTPRequestHandler):
    def log_message(self, *_):
        pass

    def forward(self):
        with contextlib.closing(http.client.HTTPConnection(self.server.upstream)) as connection:
            connection.request(self.command, self.path, self.body, dict(self.headers))
            response = connection.getresponse()
            return response.status, dict(response.getheaders()), response.read()

    def respond(self):
        self.body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.requests.append((self.command, self.path))
        status, headers, body = self.server.rule(self) or self.forward()
        self.send_response_only(status)
        for name, value in headers.items():
            if name != "transfer-encoding":
                self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body)

    do_GET = do_PUT = do_POST = do_DELETE = respond  # noqa: N815 - the library's names


class Provider(http.server.ThreadingHTTPServer):
    """``rule`` gets each request, and may return a response."""

    def __init__(self, garage):
        super().__init__(("127.0.0.1", 0), _Handler)
        self.rule, self.requests = lambda _: None, []
        self.variables = garage.variables
        self.upstream = garage.files["store"].split("/")[2]
        store = garage.files["store"].replace(self.upstream, f"127.0.0.1:{self.server_port}")
        self.files = garage.files | {"store": store}

    def open(self, store=None, **options):
        config = Config(nodes=[], files=Files(store=store or self.files["store"]))
        return open_bucket(config, self.variables, **options)


@contextlib.contextmanager
def provider_before(garage):
    with Provider(garage) as provider:
        thread = threading.Thread(target=provider.serve_forever, args=(0.02,))
        thread.start()
        try:
            yield provider
        finally:
            provider.shutdown()
            thread.join()
