"""HTTP, SMTP and IMAP verify certificates by the same rules, on every version of Python."""

import asyncio
import contextlib
import os
import socket
import ssl

import pytest

from tests.support.certificates import NEW_KEY, make_authority, openssl
from tests.support.processes import PATIENCE_S
from zmqchat.config import Mail
from zmqchat.features.email.mailboxes.imap import ImapSession
from zmqchat.outbound.http import CheckedHttpClient
from zmqchat.outbound.mail.smtp import MailServer
from zmqchat.outgoing_tls import get_tls_context, load_tls_context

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
    assert names == {"first", "second"}
