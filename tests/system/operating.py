"""Runs operator commands against a cluster."""

import asyncio

from tests.support.client import V1Client
from tests.support.cluster_processes import ClusterProcesses
from tests.support.commands import run_command

BANNED = 4502


async def operate(cluster: ClusterProcesses, *command: str) -> str:
    """Run a command that must succeed; return its output."""
    return await asyncio.to_thread(run_command, cluster, *command)


async def banned(client: V1Client) -> None:
    """Wait until a client gets a terminal close."""
    await client.ended()
    assert client.close_code == BANNED
