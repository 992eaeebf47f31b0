"""Follows docs/operators/forwarder.md."""

import signal

import pytest

from tests.support.manual import Manual
from tests.support.processes import wait_until

pytestmark = [pytest.mark.cluster, pytest.mark.long]

PAGE = "docs/operators/forwarder.md"


def test_nodes_reach_each_other_only_through_the_forwarder(tmp_path, tmp_path_factory):
    manual, elsewhere = Manual(tmp_path), tmp_path_factory.mktemp("empty")
    start_forwarder, start_n1, start_n2, status = manual.blocks(PAGE, "sh")
    assert manual.quote("README.md", "zmqchat forwarder") == start_forwarder.strip()
    assert manual.blocks("docs/operators/two-nodes.md", "yaml")[0] in manual.read(PAGE)
    manual.save(PAGE, "yaml", "nodes.yaml")

    def wait_for_peers(peers):
        wait_until(
            lambda: manual.run(status).split().count(manual.quote(PAGE, peers)) == 2,
            f"{peers} peers on both nodes",
            state=lambda: manual.run(status),
        )

    with manual.start(start_forwarder, elsewhere) as forwarder:
        forwarder.expect("forwarder ready.*")
        with manual.start(start_n1) as n1, manual.start(start_n2) as n2:
            n1.expect(f"n1 ready.* {manual.quote(PAGE, 'mesh through')}")
            n2.expect(f"n2 ready.* {manual.quote(PAGE, 'mesh through')}")
            forwarder.expect(f".* {manual.quote(PAGE, '127.0.0.1 is connected')}")
            wait_for_peers("1/1")
            forwarder.send(signal.SIGINT)
            assert forwarder.wait() == 0
            wait_for_peers("0/1")
            problems = [line for line in manual.run(status).splitlines() if line.startswith("! ")]
            lasting = [line for line in problems if " is slow: " not in line]
            assert lasting == ["! forwarder f1 is not connected to n1, n2"]
            with manual.start(start_forwarder, elsewhere):
                wait_for_peers("1/1")
    assert list(elsewhere.iterdir()) == []
