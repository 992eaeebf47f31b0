"""The documented HAProxy configuration sends all connections to one Galera member."""

import asyncio
import contextlib
import re

import pytest

from tests.support.database_clusters import DOCUMENTED, HAPROXY, HOST, MEMBERS, is_listening
from tests.support.ports import free_ports
from tests.support.processes import Process, wait_until


async def member_behind(port):
    reader, writer = await asyncio.open_connection(HOST, port)
    with contextlib.closing(writer):
        return await reader.read()


def send_own_port(_reader, writer):
    writer.write(b"%d" % writer.get_extra_info("sockname")[1])
    writer.close()


@pytest.mark.long
@pytest.mark.skipif(HAPROXY is None, reason="haproxy is missing")
async def test_concurrent_connections_reach_the_same_member(tmp_path):
    """Locks are local to a member. Health checks are left to the failover test."""
    (port,) = free_ports(1)
    config = (DOCUMENTED / "haproxy.cfg").read_text().replace("127.0.0.1:3307", f"{HOST}:{port}")
    config = re.sub("default-server .*", "", config)
    async with contextlib.AsyncExitStack() as stack:
        for number in range(1, MEMBERS + 1):
            member = await asyncio.start_server(send_own_port, HOST, 0)
            await stack.enter_async_context(member)
            address = f"{HOST}:{member.sockets[0].getsockname()[1]}"
            config = config.replace(f"db{number}.example.org:3306", address)
        (tmp_path / "haproxy.cfg").write_text(config)
        argv = (HAPROXY, "-db", "-f", str(tmp_path / "haproxy.cfg"))
        proxy = stack.enter_context(Process(tmp_path / "proxy.log", argv))
        wait_until(lambda: is_listening(port), "the proxy", state=lambda: proxy.output)
        reached = {await member_behind(port)}
        for _ in range(20):
            reached.update(await asyncio.gather(*(member_behind(port) for _ in range(20))))
    assert len(reached) == 1
    assert reached.pop().isdigit()
