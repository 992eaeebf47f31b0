"""The credentials for ``outgoing_proxy.url``, for every HTTP client."""

import base64
import os
from collections.abc import Mapping
from urllib.parse import quote, unquote, urlsplit

from zmqchat.config.environment import FILE_SUFFIX, read_secret_variable
from zmqchat.config.sections.outbound import PROXY_PASSWORD_VARIABLE

# A child process that uses the proxy must inherit these.
PROXY_VARIABLES = (PROXY_PASSWORD_VARIABLE, PROXY_PASSWORD_VARIABLE + FILE_SUFFIX)


def proxy_headers(url: str) -> dict[str, str]:
    """Return the headers for a CONNECT request."""
    if not (user := urlsplit(url).username):
        return {}
    credentials = base64.b64encode(unquote(user).encode() + b":" + _read_password(os.environ))
    return {"Proxy-Authorization": f"Basic {credentials.decode()}"}


def with_password(url: str, environ: Mapping[str, str] = os.environ) -> str:
    """Add the password after the user, if there is one. The result must not be logged."""
    return url.replace("@", f":{quote(_read_password(environ), safe='')}@")


def _read_password(environ: Mapping[str, str]) -> bytes:
    return os.fsencode(read_secret_variable(PROXY_PASSWORD_VARIABLE, environ) or "")
