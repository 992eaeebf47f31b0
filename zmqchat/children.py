"""Starts a node's child processes. A child inherits only the variables that it needs."""

import asyncio
import os
import subprocess
import sys
from collections.abc import Sequence
from fnmatch import fnmatchcase

ChildProcess = subprocess.Popen[bytes]

# Settings of Python and of the system's libraries. Never add a secret.
_COMMON_VARIABLES = (
    *("PYTHON*", "LD_*", "DYLD_*", "HOME", "USER", "LANG", "LC_ALL", "LC_CTYPE", "TZ", "TMPDIR"),
    *("SSL_CERT_FILE", "SSL_CERT_DIR", "OPENSSL_*", "RES_OPTIONS", "LOCALDOMAIN"),
)


def start_child(module: str, *arguments: str, variables: Sequence[str] = ()) -> ChildProcess:
    """Run a module, with pipes for input and output. It also inherits ``variables``."""
    inherited = {
        name: value
        for name, value in os.environ.items()
        if name in variables or any(fnmatchcase(name, common) for common in _COMMON_VARIABLES)
    }
    return subprocess.Popen(  # noqa: S603
        [sys.executable, "-P", "-m", module, *arguments],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        env=inherited | {"PYTHONPATH": os.pathsep.join(sys.path)},
        start_new_session=True,  # Ctrl-C is for the node
    )


async def communicate(child: ChildProcess, request: bytes) -> bytes:
    """Send ``request``, and return the output once the child exits. Cancelling kills the child."""
    exchange = asyncio.get_running_loop().run_in_executor(None, child.communicate, request)
    try:
        return (await asyncio.shield(exchange))[0]
    finally:
        child.kill()
        await exchange
