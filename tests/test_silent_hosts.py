"""Connections to a machine that is off end with their own timeout, long before the kernel's."""

import asyncio
import socket

import peewee
import pytest

from tests.support.processes import PATIENCE_S
from tests.support.silent_port import silent_port
from zmqchat.config import Tls
from zmqchat.outbound.mail import smtp
from zmqchat.store.db.dialects import mysql
from zmqchat.store.db.records import NodeRecord
from zmqchat.web.monitoring.node_client import request_all


@pytest.fixture
def port():
    with silent_port() as port:
        yield port


@pytest.mark.parametrize("no_timeout", [False, True], ids=["node", "long command"])
async def test_database(port, monkeypatch, no_timeout):
    monkeypatch.setattr(mysql, "CONNECT_TIMEOUT_S", 0.05)
    dialect = mysql.MysqlDialect(f"mysql://chat@127.0.0.1:{port}/chat", "")
    database = dialect.database(for_writing=True, no_timeout=no_timeout)
    with pytest.raises(peewee.OperationalError, match=r"\(timed out\)"):
        await asyncio.wait_for(asyncio.to_thread(database.connect), PATIENCE_S)


async def test_request_to_a_node(port):
    node = NodeRecord(1, "n1", 1, f"127.0.0.1:{port}", f"http://127.0.0.1:{port}", "")
    async with asyncio.timeout(PATIENCE_S):
        (response,) = await request_all([node], "/", "", timeout_s=0.05, tls=Tls())
    assert response.timed_out


async def test_mail_server(port, monkeypatch):
    monkeypatch.setattr(smtp, "CONNECT_TIMEOUT_S", 0.05)
    with pytest.raises(OSError, match=f"port {port}: timeout"):
        await asyncio.wait_for(smtp.connect_socket("127.0.0.1", port, internal=True), PATIENCE_S)


async def test_a_silent_address_of_a_mail_server_does_not_hide_the_next(port, monkeypatch):
    monkeypatch.setattr(smtp, "CONNECT_TIMEOUT_S", 2 * PATIENCE_S)
    with socket.create_server(("127.0.0.1", 0)) as working:
        addresses = ("127.0.0.1", port), working.getsockname()
        found = [(socket.AF_INET, socket.SOCK_STREAM, 0, "", one) for one in addresses]
        monkeypatch.setattr(socket, "getaddrinfo", lambda *_: found)
        connecting = smtp.connect_socket("smtp.shop.example", port, internal=True)
        with await asyncio.wait_for(connecting, PATIENCE_S) as connection:
            assert connection.getpeername() == working.getsockname()
