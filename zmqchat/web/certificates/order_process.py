"""Runs `order` in a child process, so that the ACME library takes no memory in a node."""

import asyncio
import os

import msgspec

from zmqchat.children import communicate, start_child
from zmqchat.config.proxy import PROXY_VARIABLES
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
    process = start_child("zmqchat.web.certificates.order", variables=PROXY_VARIABLES)
    try:
        async with asyncio.timeout(ORDER_TIMEOUT_S):
            output = await communicate(process, msgspec.json.encode(request))
    except TimeoutError:
        return OrderResult(f"the certificate authority did not finish in {ORDER_TIMEOUT_S} s")
    if process.returncode:
        return OrderResult(f"the ACME client ended with code {process.returncode}; see the log")
    return msgspec.json.decode(output, type=OrderResult)
