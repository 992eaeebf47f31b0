"""Outgoing TLS connections close cleanly, without help from the server."""

import asyncio
import socket
import ssl

import pytest

from tests.support.certificates import make_authority
from tests.support.processes import PATIENCE_S
from zmqchat.config import Mail
from zmqchat.outbound.mail import smtp

pytestmark = pytest.mark.usefixtures("loop_factory")


@pytest.fixture
def listener(tmp_path, monkeypatch):
    make_authority(tmp_path, "ca")
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "ca.pem"))
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(tmp_path / "ca.pem", tmp_path / "ca.key")
    with context.wrap_socket(socket.create_server(("127.0.0.1", 0)), server_side=True) as listener:
        listener.settimeout(PATIENCE_S)
        yield listener


@pytest.mark.parametrize(("last", "reply"), [(b"QUIT", b"221 bye\r\n"), (b"MAIL", b"550 no\r\n")])
async def test_smtp_does_not_wait_for_the_servers_alert(listener, last, reply, monkeypatch):
    """A command ends its event loop soon after a probe."""
    opened, connect = [], smtp.connect_socket

    async def record(*address, internal):
        opened.append(await connect(*address, internal=internal))
        return opened[0]

    def serve():
        connection, _ = listener.accept()
        connection.sendall(b"220 hello\r\n")
        while not connection.recv(1000).startswith(last):
            connection.sendall(b"250 ok\r\n")
        connection.sendall(reply)
        return connection

    monkeypatch.setattr(smtp, "connect_socket", record)
    address = f"127.0.0.1:{listener.getsockname()[1]}"
    server = smtp.MailServer(
        Mail(server=address, sender="a@example.com", security="tls"), None, internal=True
    )
    deadline = asyncio.get_running_loop().time() + PATIENCE_S
    connection, result = await asyncio.gather(asyncio.to_thread(serve), server.probe(deadline))
    with connection:
        for _ in range(20):
            await asyncio.sleep(0)
        assert (result.ok, opened[0].fileno()) == (last == b"QUIT", -1)
