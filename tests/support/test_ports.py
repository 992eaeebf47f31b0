"""The ports that successive servers of a group reuse."""

import socket

from tests.support.ports import PORTS_PER_WORKER, free_ports, group_ports


def test_a_group_keeps_its_ports_until_another_program_takes_one():
    first = group_ports(__name__, 2)
    others = {free_ports(1)[0] for _ in range(PORTS_PER_WORKER)}
    assert others.isdisjoint(first)
    assert group_ports(__name__, 2) == first
    with socket.create_server(("127.0.0.1", first[1])):
        assert set(group_ports(__name__, 2)).isdisjoint(first)
