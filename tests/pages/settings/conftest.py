"""Nodes whose settings a test may change."""

import pytest


@pytest.fixture
def start(start_cluster, windows):
    """Start a node with these sites and other keys in nodes.yaml."""
    windows.expect_outage()  # browsers log rejected requests

    def start_node(sites=(), **keys):
        return start_cluster(auth={"mode": "accounts", "sites": list(sites)}, **keys)

    return start_node
