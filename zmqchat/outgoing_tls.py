"""Creates every TLS client context except the database's: for nodes, commands and the client.

A context verifies the chain and the host name. Python's strict default would refuse many companies'
authorities, such as home-made ones and those of inspecting proxies.
"""

import asyncio
import contextlib
import ssl
from pathlib import Path

_contexts: dict[object, ssl.SSLContext] = {}  # at most one, by `_identify_authorities`


def create_tls_context() -> ssl.SSLContext:
    """Return a new context, to which the caller may add authorities. This blocks.

    It trusts the public authorities, and those in ``SSL_CERT_FILE`` and ``SSL_CERT_DIR``.
    """
    context = ssl.create_default_context()
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN  # any certificate can be a trust anchor
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    # In OpenSSL, each variable replaces the default location.
    paths = ssl.get_default_verify_paths()
    if paths.cafile != paths.openssl_cafile:
        with contextlib.suppress(OSError):  # some systems have only the folder
            context.load_verify_locations(cafile=paths.openssl_cafile)
    context.load_verify_locations(capath=paths.openssl_capath)
    return context


def load_tls_context() -> ssl.SSLContext:
    """Return the shared context. This blocks if the trusted certificates must be read again."""
    authorities = _identify_authorities()
    context = _contexts.get(authorities)
    if context is None:
        context = create_tls_context()
        _contexts.clear()
        _contexts[authorities] = context
    return context


async def get_tls_context() -> ssl.SSLContext:
    """Return the shared context without blocking the event loop."""
    return _contexts.get(_identify_authorities()) or await asyncio.to_thread(load_tls_context)


def _identify_authorities() -> object:
    """Return a value that changes with the trusted certificates, so that no restart is needed."""
    paths = ssl.get_default_verify_paths()
    return paths, paths.cafile and Path(paths.cafile).stat().st_mtime_ns
