"""A mail server for nodes, and the links in its e-mails."""

import contextlib
import re
from collections.abc import Iterator
from email.message import EmailMessage
from pathlib import Path

import pytest

from tests.outbound.smtp_server import PASSWORD, USER, SmtpServer, text_of


@contextlib.contextmanager
def trusted_mail_server(folder: Path) -> Iterator[SmtpServer]:
    """Run a mail server whose certificate is trusted by the nodes that start meanwhile."""
    with SmtpServer(folder) as server, pytest.MonkeyPatch.context() as patch:
        patch.setenv("SSL_CERT_FILE", str(server.certificate))
        yield server


def mail_section(server: SmtpServer, folder: Path, **keys: object) -> dict[str, object]:
    """Write the server's password to a folder; return the ``mail`` section of nodes.yaml."""
    password = folder / "mail.password"
    password.write_text(PASSWORD)
    account = {"user": USER, "password_file": str(password)}
    return {"server": server.address, "sender": "chat@shop.example", **account, **keys}


def links_in(mail: EmailMessage) -> list[str]:
    return re.findall(r"https?://\S+", text_of(mail))
