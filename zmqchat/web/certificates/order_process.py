"""Runs `order` in a child process, so that the ACME library takes no memory in a node."""

from __future__ import annotations

import asyncio
import os
import subprocess  # nosec B404
import sys

import msgspec

from zmqchat.config.sections.acme import Acme
from zmqchat.web.certificates.schedule import OrderResult

ORDER_TIMEOUT_S = 240


class OrderRequest(msgspec.Struct, frozen=True):
    """The input of the child process."""

    folder: str
    acme: Acme
    ca_file: str | None
    proxy_url: str | None
    parent: int = msgspec.field(default_factory=os.getpid)


async def run_order(request: OrderRequest) -> OrderResult:
    """Order a certificate, and store it in the folder."""
    without_secrets = {
        name: value for name, value in os.environ.items() if not name.startswith("ZMQCHAT_")
    }
    process = subprocess.Popen(  # noqa: ASYNC220 # nosec B603
        [sys.executable, "-P", "-m", "zmqchat.web.certificates.order"],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        env=without_secrets | {"PYTHONPATH": os.pathsep.join(sys.path)},
        start_new_session=True,  # Ctrl-C is for the node
    )
    try:
        async with asyncio.timeout(ORDER_TIMEOUT_S):
            output, _ = await asyncio.to_thread(process.communicate, msgspec.json.encode(request))
    except TimeoutError:
        return OrderResult(f"the certificate authority did not finish in {ORDER_TIMEOUT_S} s")
    finally:
        process.kill()
    if process.returncode:
        return OrderResult(f"the ACME client ended with code {process.returncode}; see the log")
    return msgspec.json.decode(output, type=OrderResult)
