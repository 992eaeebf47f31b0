"""The check of body sizes, against a server that does not read the body."""

import socket

from zmqchat.cli.diagnosis import body_size_check
from zmqchat.config import Limits, Tls


def test_no_finding_and_no_open_socket(monkeypatch):
    """An unclosed socket fails the test with a warning."""
    monkeypatch.setattr(body_size_check, "TIMEOUT_S", 0.3)
    with socket.create_server(("127.0.0.1", 0)) as server:
        url = f"http://127.0.0.1:{server.getsockname()[1]}"
        assert not list(body_size_check.check_body_sizes(url, Tls(), Limits()))
