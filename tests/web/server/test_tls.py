"""A node that serves HTTPS directly, and its certificate."""

import asyncio
import contextlib
import datetime
import json
import logging
import shutil
import ssl
from collections.abc import Callable
from pathlib import Path
from urllib.parse import urlsplit

import pytest
from tornado.httpclient import AsyncHTTPClient, HTTPRequest
from tornado.websocket import websocket_connect

from tests.support.certificates import make_authority, openssl
from tests.support.client import until
from tests.support.processes import PATIENCE_S, unverified_tls
from tests.web.limits.limited_node import skip_time
from tests.web.one_node import one_node
from zmqchat.client import Client, Name
from zmqchat.config import Limits, Tls
from zmqchat.errors import ConfigError
from zmqchat.running_node import RunningNode
from zmqchat.web.server import tls as tls_module
from zmqchat.web.server.tls import Certificate, load_certificate, parse_validity

pytestmark = pytest.mark.skipif(shutil.which("openssl") is None, reason="needs openssl")


@pytest.fixture
def tls(tmp_path: Path) -> Tls:
    """A certificate in use, as server.pem and server.key."""
    make_authority(tmp_path, "server")
    return Tls(cert=f"{tmp_path}/server.pem", key=f"{tmp_path}/server.key")


def trusting(cert: Path | str) -> ssl.SSLContext:
    """A client TLS context that trusts one certificate."""
    return ssl.create_default_context(cafile=str(cert))


async def served(node: RunningNode) -> str:
    """The name in the certificate that a node presents."""
    parts = urlsplit(node.record.url)
    _, writer = await asyncio.open_connection(parts.hostname, parts.port, ssl=unverified_tls())
    shown = writer.get_extra_info("ssl_object").getpeercert(binary_form=True)
    writer.close()
    with contextlib.suppress(OSError):
        await writer.wait_closed()
    return next(name for name in ("server", "renewed") if name.encode() in shown)


async def test_pages_and_websockets_over_tls(tmp_path: Path, tls: Tls) -> None:
    """The node URL, the WebSocket URL and the page policy all use secure schemes."""
    async with one_node(tmp_path, tls=tls) as node:
        url = node.record.url
        assert url.startswith("https://127.0.0.1:")
        assert f" {url} " in node.ready_line
        context = trusting(str(tls.cert))

        async def body(path: str) -> str:
            request = HTTPRequest(url + path, ssl_options=context)
            return (await AsyncHTTPClient().fetch(request)).body.decode()

        address = json.loads(await body("/chatMsg/getWebSocketAddress/u1"))["data"]
        assert address == url.replace("https", "wss") + "/websocket/mq/chat/u1"
        assert url in await body("/")
        request = HTTPRequest(address, ssl_options=context, headers={"Origin": url})
        socket = await websocket_connect(request, subprotocols=["zmqchat.v1"])
        welcome = json.loads(str(await socket.read_message()))
        assert welcome["data"]["nodes"] == [url]
        socket.close()
        async with Client.connect(url, Name("u1"), tls=context) as client:
            assert (await client.send("hello")).seq == 1


@pytest.mark.parametrize("version", [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3])
async def test_supported_tls_versions(tmp_path: Path, tls: Tls, version: ssl.TLSVersion) -> None:
    """TLS 1.2 and 1.3, both with forward secrecy."""
    async with one_node(tmp_path, tls=tls) as node:
        context = trusting(str(tls.cert))
        context.minimum_version = context.maximum_version = version
        parts = urlsplit(node.record.url)
        _, writer = await asyncio.open_connection(parts.hostname, parts.port, ssl=context)
        name, _, _ = writer.get_extra_info("cipher")
        assert name.startswith(("TLS_", "ECDHE-"))
        writer.close()
        await writer.wait_closed()


async def test_new_connections_are_limited_per_address(tmp_path: Path, tls: Tls) -> None:
    """Handshakes are expensive, so excess connections are closed before theirs starts."""
    few = Limits(tls_connections_per_address_per_s=0.1)
    async with one_node(tmp_path, tls=tls, limits=few) as node:
        assert await served(node) == "server"
        with pytest.raises(OSError):  # noqa: PT011 - it is reset, or ends
            await served(node)
        assert node.services.limiter.rejection_counts["tls_connections_per_address_per_s"] == 1


async def test_plain_http_on_the_tls_port_is_logged_once(
    tmp_path: Path, tls: Tls, caplog: pytest.LogCaptureFixture
) -> None:
    """It gets no response, and other clients are still served."""
    async with one_node(tmp_path, tls=tls) as node:
        parts = urlsplit(node.record.url)
        for _ in range(5):
            reader, writer = await asyncio.open_connection(parts.hostname, parts.port)
            writer.write(b"GET / HTTP/1.1\r\nHost: h\r\n\r\n")
            with contextlib.suppress(ConnectionResetError):
                assert b"HTTP" not in await reader.read()
            writer.close()
            with contextlib.suppress(OSError):
                await writer.wait_closed()
        assert await served(node) == "server"
    lines = [one.getMessage() for one in caplog.records if one.levelno >= logging.WARNING]
    told = [line for line in lines if "TLS" in line or "SSL" in line]
    assert len(told) <= 1
    assert all("127.0.0.1: TLS handshake failed: HTTP_REQUEST" in line for line in told)


@pytest.mark.parametrize("sent", [b"", b"\x16\x03\x01\x02\x00\x01"], ids=["nothing", "a part"])
@pytest.mark.parametrize("proxies", [[], ["127.0.0.1"]], ids=["client", "proxy"])
async def test_stalled_handshake_times_out(
    tmp_path: Path, tls: Tls, sent: bytes, proxies: list[str]
) -> None:
    """It has the same timeout as the first request's headers, and releases its slot."""
    short = Limits(header_timeout_s=0.3, idle_timeout_s=3600)
    async with one_node(tmp_path, tls=tls, limits=short, trusted_proxies=proxies) as node:
        parts = urlsplit(node.record.url)
        reader, writer = await asyncio.open_connection(parts.hostname, parts.port)
        writer.write(sent)
        async with asyncio.timeout(PATIENCE_S):
            assert await reader.read() == b""
        assert node.services.limiter.rejection_counts["header_timeout_s"] == 1
        assert node.services.limiter.connections == 0
        writer.close()


async def test_connection_of_a_proxy_is_idle_after_its_handshake(tmp_path: Path, tls: Tls) -> None:
    limits = Limits(header_timeout_s=100, idle_timeout_s=3600)
    async with one_node(tmp_path, tls=tls, limits=limits, trusted_proxies=["127.0.0.1"]) as node:
        parts, counts = urlsplit(node.record.url), node.services.limiter.rejection_counts
        _, writer = await asyncio.open_connection(parts.hostname, parts.port, ssl=unverified_tls())
        with contextlib.closing(writer):
            await served(node)  # the node has finished the earlier handshake
            await skip_time(200)
            assert not +counts
            writer.write(b"GET /livez HTTP/1.1\r\n")
            await served(node)  # the node has read it
            await skip_time(200)
            assert +counts == {"header_timeout_s": 1}
        with contextlib.suppress(OSError):
            await writer.wait_closed()


async def test_a_new_certificate_is_for_new_connections(
    tmp_path: Path, tls: Tls, caplog: pytest.LogCaptureFixture
) -> None:
    """Open connections continue; a mismatched certificate and key are only logged."""
    certificate = load_certificate(tls)
    assert certificate is not None
    renewed = tmp_path / "new"
    renewed.mkdir()
    make_authority(renewed, "renewed")
    async with one_node(tmp_path, tls=tls) as node:
        in_use = node._server._certificate
        assert in_use is not None
        address = node.record.url.replace("https", "wss") + "/websocket/chat/u1"
        request = HTTPRequest(address, ssl_options=trusting(str(tls.cert)))
        socket = await websocket_connect(request, subprotocols=["zmqchat.v1"])
        await socket.read_message()
        shutil.copy(renewed / "renewed.pem", str(tls.cert))
        in_use.reload()
        assert "the key does not match the certificate" in caplog.text
        assert await served(node) == "server"
        shutil.copy(renewed / "renewed.key", str(tls.key))
        in_use._validity = None
        in_use.reload()
        assert await served(node) == "renewed"
        assert in_use.expires_at is not None
        await socket.write_message('{"key": 13}')
        assert json.loads(str(await socket.read_message()))["key"] == 13
        socket.close()
        await until("it ended", lambda: not node._sockets, lambda: len(node._sockets))


def _protect_key(folder: Path) -> None:
    openssl(folder, "ec -in server.key -aes128 -passout pass:secret -out server.key")


@pytest.mark.parametrize(
    ("spoil", "words"),
    [
        (lambda folder: (folder / "server.pem").unlink(), "tls.cert: {folder}/server.pem: cannot"),
        (lambda folder: (folder / "server.key").unlink(), "tls.key: {folder}/server.key: cannot"),
        (lambda folder: (folder / "server.key").write_text("x"), "expected PEM files of"),
        (lambda folder: (folder / "server.pem").write_text(""), "expected PEM files of"),
        (_protect_key, "without a password"),
        (lambda folder: make_authority(folder / "other", "server"), "the key does not match"),
    ],
    ids=["no certificate", "no key", "no PEM key", "empty", "password", "another's"],
)
def test_unusable_certificate_files(
    tmp_path: Path, tls: Tls, spoil: Callable[[Path], object], words: str
) -> None:
    """The error is one line with the path, and there is no terminal prompt."""
    (tmp_path / "other").mkdir()
    spoil(tmp_path)
    if (other := tmp_path / "other" / "server.key").exists():
        shutil.copy(other, str(tls.key))
    with pytest.raises(ConfigError) as caught:
        Certificate(str(tls.cert), str(tls.key))
    assert words.format(folder=tmp_path) in str(caught.value)
    assert "\n" not in str(caught.value)


def test_an_expired_certificate_replaces_no_valid_one(
    tmp_path: Path, tls: Tls, caplog: pytest.LogCaptureFixture
) -> None:
    """It is not loaded; if the current one expires, that is logged and shown in the status."""
    certificate = load_certificate(tls)
    assert certificate is not None
    assert certificate.problem() == ""
    valid = certificate.context
    make = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=old -days 1"
    openssl(tmp_path, f"{make} -keyout old.key -out old.pem")
    pem = (tmp_path / "old.pem").read_text()
    validity = parse_validity(pem)
    assert validity is not None
    shutil.copy(tmp_path / "old.pem", str(tls.cert))
    shutil.copy(tmp_path / "old.key", str(tls.key))
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(tls_module, "_now", lambda: validity.until + datetime.timedelta(hours=1))
        certificate.reload()
        assert certificate.context is valid
        assert "is an expired certificate, keeping the current one" in caplog.text
        expired = load_certificate(tls)
        assert expired is not None
        assert " expired on " in expired.problem()

        async def watch() -> None:
            watching = asyncio.create_task(expired.expiry_check_task.run())
            expired.expiry_check_task.run_soon()
            await until("a warning", lambda: "renew it" in caplog.text, lambda: caplog.text)
            watching.cancel()

        asyncio.run(watch())
