"""The certificates and the proxy with which restic reaches an S3 server."""

import contextlib
import os
import socket

from zmqchat.cli.server.layout import BackupLayout
from zmqchat.config.proxy import with_password
from zmqchat.errors import ConfigError

_CERTIFICATES = ("SSL_CERT_FILE", "SSL_CERT_DIR")
_SYSTEM_CERTIFICATES = "/etc/ssl/certs"
_PROXIES = ("HTTPS_PROXY", "HTTP_PROXY")


def read_server_variables(layout: BackupLayout, host: str) -> dict[str, str]:
    """Return the server's own settings, which the timer has too."""
    found: dict[str, str] = {}
    with contextlib.suppress(ConfigError):  # a recovery must work without a valid configuration
        variables = layout.read_variables()
        found |= {name: variables[name] for name in _CERTIFICATES if name in variables}
        if "SSL_CERT_DIR" in found:  # with both variables, restic would trust no public authority
            found["SSL_CERT_DIR"] += f":{_SYSTEM_CERTIFICATES}"
        proxy = layout.load_config().outgoing_proxy
        if proxy.url and proxy.backups and _needs_proxy(host):
            found |= dict.fromkeys(_PROXIES, with_password(proxy.url, variables))
    return found


def read_shell_variables() -> dict[str, str]:
    names = (*_CERTIFICATES, *_PROXIES, "NO_PROXY")
    return {name: value for name, value in os.environ.items() if name.upper() in names}


def _needs_proxy(host: str) -> bool:
    from zmqchat.outbound.outbound import is_public

    try:
        results = socket.getaddrinfo(host, None)
    except OSError, UnicodeError:
        return True  # perhaps only the proxy can resolve it
    return all(is_public(str(address[0])) for *_, address in results)
