"""Querying nodes over HTTPS: trusted certificates, and the errors for untrusted ones."""

import asyncio
import contextlib
import shutil
import ssl
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from tests.support.certificates import make_certificates
from zmqchat.config import Tls
from zmqchat.config.formats import Address
from zmqchat.store.db.records import NodeRecord
from zmqchat.web.monitoring.node_client import NodeResponse, request_all

pytestmark = pytest.mark.skipif(shutil.which("openssl") is None, reason="needs openssl")

BODY = b'{"code": 1, "msg": "", "data": "fine"}'
ANSWER = b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s"


@contextlib.asynccontextmanager
async def listening(folder: Path) -> AsyncIterator[int]:
    """Serve HTTPS for localhost, with a certificate from a private CA."""

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        await reader.readuntil(b"\r\n\r\n")
        writer.write(ANSWER % (len(BODY), BODY))
        await writer.drain()
        writer.close()

    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(folder / "server.pem", folder / "server.key")
    server = await asyncio.start_server(serve, "127.0.0.1", 0, ssl=context)
    async with server:
        yield server.sockets[0].getsockname()[1]


async def ask(url: str, tls: Tls, internal_url: str = "") -> NodeResponse:
    """Query one node."""
    node = NodeRecord(1, "n1", 1, "h:1", url, "", internal_url)
    (answer,) = await request_all([node], "/", "", tls=tls)
    return answer


async def test_a_private_certificate_is_trusted_if_configured(tmp_path: Path) -> None:
    """Through its CA or as the cluster's own certificate; otherwise the result gives the reason."""
    make_certificates(tmp_path)
    async with listening(tmp_path) as port:
        url = f"https://localhost:{port}"
        for tls in (
            Tls(ca=str(tmp_path / "ca.pem")),
            Tls(cert=str(tmp_path / "server.pem"), key=str(tmp_path / "server.key")),
        ):
            assert (await ask(url, tls)).data == "fine"
        assert (await ask(url, Tls(ca=str(tmp_path / "stranger.pem")))).problem == (
            "its certificate is not trusted: unable to get local issuer certificate;"
            " to trust its issuer, set tls.ca or ZMQCHAT_TLS_CA"
        )
        elsewhere = await ask(f"https://127.0.0.1:{port}", Tls(ca=str(tmp_path / "ca.pem")))
        assert elsewhere.problem == (
            "its certificate is not trusted: IP address mismatch, certificate is not valid for"
            " '127.0.0.1'"
        )


async def test_an_internal_url_needs_the_public_certificate_except_on_loopback(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    make_certificates(tmp_path)
    trusted = Tls(ca=str(tmp_path / "ca.pem"))
    async with listening(tmp_path) as port:
        internal = f"https://127.0.0.1:{port}"
        assert (await ask("https://chat.invalid", Tls(), internal)).data == "fine"
        monkeypatch.setattr(Address, "is_loopback", False)
        assert (await ask("https://localhost:1", trusted, internal)).data == "fine"
        assert (await ask("https://localhost:1", Tls(), internal)).bad_certificate
        problem = (await ask("https://chat.invalid", trusted, internal)).problem
        assert problem.endswith(f"not valid for 'chat.invalid' (internal_url {internal})")


async def test_node_without_tls_is_not_reported_as_a_permission_error() -> None:
    """OpenSSL error numbers are not errno values."""

    def serve(_: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        writer.write(b"HTTP/1.1 400 Bad Request\r\n\r\n")
        writer.close()

    server = await asyncio.start_server(serve, "127.0.0.1", 0)
    async with server:
        port = server.sockets[0].getsockname()[1]
        problem = (await ask(f"https://127.0.0.1:{port}", Tls())).problem
    assert problem == "TLS connection failed: wrong version number"


def test_unreadable_ca_file_is_named_in_the_result(tmp_path: Path) -> None:
    """Status, doctor and bundle must work on misconfigured clusters."""
    file = tmp_path / "ca.pem"

    def problem() -> str:
        return asyncio.run(ask("https://localhost:1", Tls(ca=str(file)))).problem

    assert (
        problem() == f"request not sent: tls.ca: {file}: cannot be read: No such file or directory"
    )
    file.write_text("nothing")
    assert problem().startswith(f"request not sent: tls.ca: {file}: expected a PEM file")
