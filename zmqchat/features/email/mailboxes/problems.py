"""Why a mailbox cannot be used."""

import enum

from zmqchat.config import MailboxConfig


class MailboxProblem(enum.StrEnum):
    """A cause of failure that the settings page can explain."""

    INCOMPLETE = "incomplete"
    RESTORE_HOLD = "restore_hold"
    NOT_PUBLIC = "not_public"
    UNKNOWN_HOST = "unknown_host"
    UNREACHABLE = "unreachable"
    TIMEOUT = "timeout"
    CERTIFICATE = "certificate"
    ENCRYPTION = "encryption"  # the port expects another kind
    CREDENTIALS = "credentials"
    OAUTH = "oauth"  # no access token can be obtained
    NO_FOLDER = "no_folder"
    NO_SENT_FOLDER = "no_sent_folder"
    NOT_CONNECTED = "not_connected"  # Microsoft 365: the user has no access to the mailbox
    UNSAFE_LOGIN = "unsafe_login"  # 163 and 126
    REFUSED = "refused"  # the sender, the recipient or the mail
    NOT_RECEIVED = "not_received"
    OTHER = "other"


class MailboxError(OSError):
    """A failure of a mailbox's server, or of the connection to it."""

    def __init__(self, problem: MailboxProblem, detail: str) -> None:
        super().__init__(detail)
        self.problem = problem


_USUAL_PORTS = {
    "imap": {"tls": "993", "starttls": "143"},
    "smtp": {"tls": "465", "starttls": "587"},
}
_PORT_PROBLEMS = (MailboxProblem.ENCRYPTION, MailboxProblem.TIMEOUT, MailboxProblem.UNREACHABLE)
# imaplib and aiosmtplib pass on only the text of most errors. The first match counts.
_PHRASES = {
    "is not public": MailboxProblem.NOT_PUBLIC,
    "cannot resolve": MailboxProblem.UNKNOWN_HOST,
    "not a valid host name": MailboxProblem.UNKNOWN_HOST,
    "cannot connect": MailboxProblem.UNREACHABLE,
    "certificate": MailboxProblem.CERTIFICATE,
    "timeout": MailboxProblem.TIMEOUT,
    "timed out": MailboxProblem.TIMEOUT,
    "starttls": MailboxProblem.ENCRYPTION,
    "[ssl": MailboxProblem.ENCRYPTION,
    "[privacyrequired]": MailboxProblem.ENCRYPTION,
    "authenticated but not connected": MailboxProblem.NOT_CONNECTED,
    "errorsendasdenied": MailboxProblem.NOT_CONNECTED,
    "sign in to microsoft again": MailboxProblem.OAUTH,
    "unsafe login": MailboxProblem.UNSAFE_LOGIN,
    "socket error": MailboxProblem.UNREACHABLE,
    "[unavailable]": MailboxProblem.UNREACHABLE,
}


def classify(text: str, default: MailboxProblem = MailboxProblem.OTHER) -> MailboxError:
    """Return the error that a library's or a server's text describes."""
    lower = text.lower()
    problem = next((found for phrase, found in _PHRASES.items() if phrase in lower), default)
    return MailboxError(problem, text)


def suggest_fix(
    mailbox: MailboxConfig, step: str, problem: MailboxProblem
) -> dict[str, str] | None:
    """Return the settings to try after a step of the test has failed."""
    if problem is MailboxProblem.NO_FOLDER and mailbox.folder.upper() != "INBOX":
        return {"folder": "INBOX"}
    if step == "sign_in" and mailbox.imap_server:
        return _suggest_port("imap", mailbox.imap_server, mailbox.imap_security, problem)
    if step == "send" and mailbox.smtp_server and not mailbox.uses_graph:
        return _suggest_port("smtp", mailbox.smtp_server, mailbox.smtp_security, problem)
    return None


def _suggest_port(
    protocol: str, server: str, security: str, problem: MailboxProblem
) -> dict[str, str] | None:
    host, _, port = server.rpartition(":")
    other, usual = "starttls" if security == "tls" else "tls", _USUAL_PORTS[protocol]
    # A port with TLS sends no greeting, and a port without it fails the handshake.
    mismatch = MailboxProblem.ENCRYPTION if security == "tls" else MailboxProblem.TIMEOUT
    if port == usual.get(security) and problem in _PORT_PROBLEMS:
        port = usual[other]
    elif problem is not mismatch:
        return None
    return {f"{protocol}_server": f"{host}:{port}", f"{protocol}_security": other}
