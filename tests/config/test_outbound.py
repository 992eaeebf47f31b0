"""The ``webhooks`` and ``mail`` sections of nodes.yaml."""

import json
from pathlib import Path
from typing import Any

import pytest

from tests.config.loading import GOOD, load_errors, load_text
from zmqchat.config import read_webhook_secrets
from zmqchat.config.secrets import read_secret_file
from zmqchat.errors import ConfigError

HOOK = {"url": "https://a.example/x?key=1", "secret_file": "hook.secret"}
MAIL = {"server": "smtp.example.com:587", "sender": "chat@example.com"}


def config_with_sections(**sections: Any) -> str:
    """The good configuration with these sections."""
    return json.dumps({**GOOD, **sections})


@pytest.mark.parametrize(
    ("hooks", "mistake"),
    [
        (
            [{**HOOK, "url": "ftp://a.example"}],
            "webhooks[0].url: expected a URL of the form https://host[:port]/path,"
            " got 15 characters",
        ),
        (
            [{**HOOK, "url": "http://a.example"}],
            "webhooks[0].url: must use https:// unless internal is true",
        ),
        (
            [{**HOOK, "events": ["message", "typing"]}],
            "webhooks[0].events[1]: expected one of message, opened, waiting, done, rated, edited,"
            " delivery, customer, case, got typing",
        ),
        ([{"url": HOOK["url"]}], "webhooks[0].secret_file: missing; expected a file path"),
        ([HOOK, HOOK], "webhooks[1].url: duplicate of webhooks[0].url"),
    ],
)
def test_webhook_errors(tmp_path: Path, hooks: list[object], mistake: str) -> None:
    assert load_errors(tmp_path, config_with_sections(webhooks=hooks)) == [mistake]


@pytest.mark.parametrize(
    ("changes", "mistake"),
    [
        ({"sender": None}, "mail.sender: missing; required when mail.server is set"),
        ({"sender": "Shop <a@b.c>"}, "mail.sender: expected an e-mail address, got Shop <a@b.c>"),
        (
            {"user": "chat"},
            "mail.user: must be set together with mail.password_file",
        ),
        (
            {"security": "none"},
            "mail.security: must be starttls or tls for the remote server smtp.example.com:587",
        ),
    ],
)
def test_mail_errors(tmp_path: Path, changes: dict[str, Any], mistake: str) -> None:
    assert load_errors(tmp_path, config_with_sections(mail={**MAIL, **changes})) == [mistake]


def test_mail_requires_accounts_mode(tmp_path: Path) -> None:
    """The link in a mail signs the customer in."""
    text = config_with_sections(mail=MAIL, auth={"mode": "open"})
    (line,) = load_errors(tmp_path, text)
    assert line.startswith("mail.server: requires auth.mode 'accounts'")


def test_secret_files_are_read_and_validated(tmp_path: Path) -> None:
    mail = {**MAIL, "user": "chat", "password_file": "mail.password"}
    config = load_text(tmp_path, config_with_sections(webhooks=[HOOK], mail=mail))
    with pytest.raises(ConfigError, match=r"webhooks\[0\]\.secret_file: .* cannot be read"):
        read_webhook_secrets(config)
    (tmp_path / "hook.secret").write_text("short")
    (tmp_path / "mail.password").write_text("short\n")
    assert read_secret_file(config.mail) == b"short"
    with pytest.raises(ConfigError, match="expected at least 32 bytes, got 5"):
        read_webhook_secrets(config)
