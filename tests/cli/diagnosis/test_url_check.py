"""`zmqchat doctor` names the reason why a public URL fails."""

import socket

from zmqchat.cli.diagnosis.checks import check_public_url
from zmqchat.config import Tls


def test_a_name_that_cannot_be_resolved(monkeypatch):
    def fail(*_args, **_options):
        raise socket.gaierror(socket.EAI_AGAIN, "Temporary failure")

    monkeypatch.setattr(socket, "getaddrinfo", fail)
    finding = check_public_url("http://localhost:1", Tls())
    assert finding.text.endswith("cannot resolve localhost: Temporary failure")
