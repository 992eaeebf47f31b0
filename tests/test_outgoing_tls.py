"""All TLS clients verify certificates by the same rules, on every version of Python."""

import asyncio
import contextlib
import os
import shutil
import socket
import ssl

import pytest

from tests.support.certificates import NEW_KEY, make_authority, openssl
from tests.support.processes import PATIENCE_S
from zmqchat.client import Token
from zmqchat.client.connection import Connection
from zmqchat.client.rest import Rest
from zmqchat.config import Mail, Tls
from zmqchat.errors import Unreachable
from zmqchat.features.email.mailboxes.imap import ImapSession
from zmqchat.outbound.http import CheckedHttpClient
from zmqchat.outbound.mail.smtp import MailServer
from zmqchat.outgoing_tls import create_tls_context, get_tls_context, load_tls_context
from zmqchat.web.server.tls import client_context

GREETINGS = {"http": b"", "smtp": b"220 hello\r\n", "imap": b"* OK [CAPABILITY IMAP4rev1] hi\r\n"}
AUTHORITY = "basicConstraints=CA:TRUE"  # strict verification demands "critical", and a key usage


def issue(folder, name, issuer, extension):
    (folder / "extension").write_text(extension)
    signing = f"-CA {issuer}.pem -CAkey {issuer}.key -CAcreateserial -extfile extension"
    openssl(folder, f"req {NEW_KEY} -subj /CN={name} -keyout {name}.key -out {name}.csr")
    openssl(folder, f"x509 -req -in {name}.csr -out {name}.pem {signing}")


async def connect(protocol, port):
    """Return the text of the error, or "" if the client accepts the server."""
    if protocol == "imap":
        connection = socket.create_connection(("127.0.0.1", port))
        with contextlib.closing(ImapSession(connection)) as session:
            try:
                await asyncio.to_thread(session.greet, "127.0.0.1", "tls")
            except ssl.SSLError as error:
                return str(error)
        return ""
    if protocol == "smtp":
        mail = Mail(server=f"127.0.0.1:{port}", sender="a@example.com", security="tls")
        deadline = asyncio.get_running_loop().time() + PATIENCE_S
        result = await MailServer(mail, None, internal=True).probe(deadline)
    else:
        async with CheckedHttpClient(internal=True) as client:
            result = await client.probe(f"https://127.0.0.1:{port}/")
    return "" if result.ok else result.response


def serve(listener, tls, protocol):
    connection, _ = listener.accept()
    connection.settimeout(PATIENCE_S)
    with (
        contextlib.suppress(OSError),  # the client may refuse the certificate
        tls.wrap_socket(connection, server_side=True) as secure,
        secure.makefile("rb") as lines,
    ):
        secure.sendall(GREETINGS[protocol])
        for line in lines:
            imap_reply = b"* CAPABILITY IMAP4rev1\r\n%s OK done\r\n" % line.split()[0]
            secure.sendall(imap_reply if protocol == "imap" else b"250 ok\r\n")


@pytest.mark.parametrize("protocol", GREETINGS)
@pytest.mark.parametrize(
    ("trusted", "address", "error"),
    [
        ("root", "127.0.0.1", ""),
        ("company", "127.0.0.1", ""),  # a partial chain
        ("stranger", "127.0.0.1", "unable to get local issuer"),
        ("root", "127.0.0.2", "mismatch"),
    ],
)
async def test_a_companys_authority(tmp_path, monkeypatch, protocol, trusted, address, error):
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / f"{trusted}.pem"))
    make_authority(tmp_path, "root")
    make_authority(tmp_path, "stranger")
    issue(tmp_path, "company", "root", AUTHORITY)
    issue(tmp_path, "server", "company", f"subjectAltName=IP:{address}")
    chain = tmp_path / "chain.pem"
    chain.write_text((tmp_path / "server.pem").read_text() + (tmp_path / "company.pem").read_text())
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(chain, tmp_path / "server.key")
    with socket.create_server(("127.0.0.1", 0)) as listener:
        listener.settimeout(PATIENCE_S)
        serving = asyncio.to_thread(serve, listener, tls, protocol)
        text, _ = await asyncio.gather(connect(protocol, listener.getsockname()[1]), serving)
    assert error in text if error else text == ""


async def test_authorities_are_read_again_only_if_their_file_changes(tmp_path, monkeypatch):
    file = tmp_path / "first.pem"
    make_authority(tmp_path, "first")
    make_authority(tmp_path, "second")
    os.utime(file, (0, 0))
    monkeypatch.setenv("SSL_CERT_FILE", str(file))
    assert await get_tls_context() is load_tls_context()
    file.write_text(file.read_text() + (tmp_path / "second.pem").read_text())
    names = {one["subject"][0][0][1] for one in (await get_tls_context()).get_ca_certs()}
    assert names >= {"first", "second"}


@contextlib.asynccontextmanager
async def serving(folder, issuer):
    """Yield the port of a server with a certificate of ``issuer``. It responds with 503."""

    async def respond(reader, writer):
        with contextlib.closing(writer), contextlib.suppress(OSError, EOFError):
            await reader.readuntil(b"\r\n\r\n")
            writer.write(b"HTTP/1.1 503 Busy\r\nContent-Length: 0\r\n\r\n")

    issue(folder, "server", issuer, "subjectAltName=IP:127.0.0.1")
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(folder / "server.pem", folder / "server.key")
    async with await asyncio.start_server(respond, "127.0.0.1", ssl=tls) as server:
        yield server.sockets[0].getsockname()[1]


async def is_trusted(folder, issuer, context):
    async with serving(folder, issuer) as port:
        try:
            reader, writer = await asyncio.open_connection("127.0.0.1", port, ssl=context)
        except ssl.SSLCertVerificationError:
            return False
        with contextlib.closing(writer):
            writer.write(b"GET / HTTP/1.1\r\n\r\n")
            return b"503" in await reader.read()


def make_home_made_authority(folder, name):
    """It has no key usage, which Python's default context demands."""
    openssl(folder, f"req -x509 {NEW_KEY} -subj /CN={name} -keyout {name}.key -out {name}.pem")


@pytest.mark.parametrize("location", ["openssl_cafile", "openssl_capath"])
async def test_a_private_authority_adds_to_the_public_ones(tmp_path, monkeypatch, location):
    """No public authority certifies a test's server, so a stand-in takes OpenSSL's location."""
    for name in ("public", "private", "stranger"):
        make_authority(tmp_path, name)
    system = tmp_path / "system"
    system.mkdir()
    file = shutil.copy(tmp_path / "public.pem", system)
    openssl(system, "rehash .")
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "private.pem"))
    monkeypatch.setenv("SSL_CERT_DIR", str(tmp_path))
    defaults = dict.fromkeys(("openssl_cafile", "openssl_capath"), str(tmp_path / "missing"))
    defaults[location] = str(file if location == "openssl_cafile" else system)
    paths = ssl.get_default_verify_paths()._replace(**defaults)
    monkeypatch.setattr(ssl, "get_default_verify_paths", lambda: paths)
    context = create_tls_context()
    assert await is_trusted(tmp_path, "public", context)
    assert await is_trusted(tmp_path, "private", context)
    assert not await is_trusted(tmp_path, "stranger", context)


async def test_tls_ca_may_be_home_made_and_does_not_apply_to_outside_services(tmp_path):
    make_home_made_authority(tmp_path, "shop")
    assert await is_trusted(tmp_path, "shop", client_context(Tls(ca=str(tmp_path / "shop.pem"))))
    assert not await is_trusted(tmp_path, "shop", load_tls_context())


@pytest.mark.parametrize("has_own_context", [False, True])
async def test_the_python_client_follows_the_rules_unless_it_gets_a_context(
    tmp_path, monkeypatch, has_own_context
):
    make_home_made_authority(tmp_path, "shop")
    monkeypatch.setenv("SSL_CERT_FILE", str(tmp_path / "shop.pem"))
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT) if has_own_context else None
    expected = "CERTIFICATE_VERIFY_FAILED" if has_own_context else "status 503"
    async with serving(tmp_path, "shop") as port:
        with pytest.raises(Unreachable, match=expected):
            await Connection.open(f"wss://127.0.0.1:{port}/", tls=tls, within_s=PATIENCE_S)
        rest = Rest([f"https://127.0.0.1:{port}"], Token("token"), tls)
        try:
            with pytest.raises(Unreachable, match=expected):
                await rest.log_in()
        finally:
            await rest.close()
