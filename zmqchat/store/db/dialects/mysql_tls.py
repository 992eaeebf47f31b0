"""Shares TLS contexts between connections, of which even an idle node opens many.

The driver would load the certificates for each one: without ``ssl_ca``, all those of the system.
"""

import functools
import ssl
from pathlib import Path
from typing import Any, override

import pymysql
from pymysql.constants import CR

# By the driver's TLS options: the versions of their files, and the context.
_contexts: dict[object, tuple[object, ssl.SSLContext]] = {}


class SharedTlsConnection(pymysql.Connection):
    """Overrides a private method, since passing a context would make TLS mandatory."""

    @override
    def _create_ssl_ctx(self, options: ssl.SSLContext | dict[str, Any]) -> ssl.SSLContext:
        if isinstance(options, ssl.SSLContext):
            return options
        if not options:
            return unverified_context()
        key = tuple(options.items())
        files = [options[name] for name in ("ca", "cert", "key") if name in options]
        try:
            versions = list(map(_read_version, files))
            if key not in _contexts or _contexts[key][0] != versions:
                _contexts[key] = (versions, super()._create_ssl_ctx(options))
        except OSError as error:  # callers retry, since an operator may be replacing the files
            text = f"cannot load the TLS files ({', '.join(files)}): {error}"
            raise pymysql.OperationalError(CR.CR_CONN_HOST_ERROR, text) from error
        return _contexts[key][1]


@functools.cache
def unverified_context() -> ssl.SSLContext:
    """Return the context for an address without ``ssl_ca``."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


def describe_protection(connection: Any) -> str:
    """Say whether an open connection is encrypted, and how far its server is verified."""
    link = connection._sock  # noqa: SLF001 - the server knows only its link to a proxy
    if not isinstance(link, ssl.SSLSocket):
        return "not encrypted, and the server is not verified; between machines, set ssl_ca"
    if link.context.verify_mode is ssl.CERT_NONE:
        return "encrypted, but the server is not verified without ssl_ca"
    if not link.context.check_hostname:
        return "encrypted, and the server's certificate is verified, but not its name"
    return "encrypted, and the server is verified"


def _read_version(file: str) -> tuple[int, ...]:
    status = Path(file).stat()
    return status.st_ino, status.st_size, status.st_ctime_ns
