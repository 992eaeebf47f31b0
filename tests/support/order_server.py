"""A shop's endpoint for order lookups. It runs in threads, so any test can use it.

with order_server(tmp_path) as server:
    ...  # start a node with ``orders: server.settings``, or ``orders=server.config``
    server.response = {"items": []}  # or bytes
    server.responding.clear()  # it hangs
"""

import contextlib
import json
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from zmqchat.config.sections.orders import OrdersConfig
from zmqchat.protocol.webhooks import is_signed

ORDER = {
    "title": "Order 10482",
    "url": "https://shop.example/admin/orders/10482",
    "fields": [
        {"label": "Status", "value": "Shipped", "url": None},
        {"label": "Tracking", "value": "DHL 0034", "url": "https://parcels.example/0034"},
    ],
}


class _Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        server, body = self.server, self.rfile.read(int(self.headers["Content-Length"]))
        server.requests.append(json.loads(body))
        server.responding.wait()
        is_genuine = not server.secret or is_signed(
            server.secret.encode(), dict(self.headers), time.time(), body
        )
        data = server.response
        with contextlib.suppress(ConnectionError):
            self.send_response(server.status if is_genuine else 401)
            self.end_headers()
            self.wfile.write(data if isinstance(data, bytes) else json.dumps(data).encode())

    def log_message(self, *_):
        pass


class OrderServer(ThreadingHTTPServer):
    """Set ``secret`` to a generated one, or to None to accept any signature."""

    request_queue_size = 128

    def __init__(self, folder):
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_port}/orders"
        self.secret, self.status, self.response = "s" * 32, 200, {"items": [ORDER]}
        self.requests = []
        self.responding = threading.Event()
        self.responding.set()
        file = folder / "orders.secret"
        file.touch(0o600)
        file.write_text(self.secret)
        self.settings = {"url": self.url, "secret_file": str(file), "internal": True}
        self.config = OrdersConfig(**self.settings)


@contextlib.contextmanager
def order_server(folder):
    with OrderServer(folder) as server:
        threading.Thread(target=server.serve_forever, args=(0.02,), daemon=True).start()
        try:
            yield server
        finally:
            server.responding.set()
            server.shutdown()
