"""The TLS context for HTTP to outside services, SMTP and IMAP.

It verifies the chain and the host name. Python's strict default would refuse many companies'
authorities, such as those of inspecting proxies.
"""

from __future__ import annotations

import asyncio
import ssl
from pathlib import Path

_contexts: dict[object, ssl.SSLContext] = {}  # at most one, by `_identify_authorities`


def load_tls_context() -> ssl.SSLContext:
    """Return the shared context. This blocks if the trusted certificates must be read again."""
    authorities = _identify_authorities()
    context = _contexts.get(authorities)
    if context is None:
        context = ssl.create_default_context()
        set_verify_flags(context)
        _contexts.clear()
        _contexts[authorities] = context
    return context


async def get_tls_context() -> ssl.SSLContext:
    """Return the shared context without blocking the event loop."""
    return _contexts.get(_identify_authorities()) or await asyncio.to_thread(load_tls_context)


def set_verify_flags(context: ssl.SSLContext) -> None:
    """Accept a trusted intermediate authority, and one whose extensions break RFC 5280."""
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT


def _identify_authorities() -> object:
    """Return a value that changes with the trusted certificates, so that no restart is needed."""
    paths = ssl.get_default_verify_paths()
    return paths, paths.cafile and Path(paths.cafile).stat().st_mtime_ns
