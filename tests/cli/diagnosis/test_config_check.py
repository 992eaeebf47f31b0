"""`doctor` compares a node's configuration with the file."""

import pytest
from msgspec.structs import replace

from tests.support.node_statuses import HEALTHY
from zmqchat import __version__
from zmqchat.cli.diagnosis.doctor import check_node_config
from zmqchat.config import default_config, shared_hashes


@pytest.mark.parametrize(
    ("version", "text", "has_advice"),
    [(__version__, "different configuration: limits", True), ("0.8.0", "not compared", False)],
)
def test_hashes_are_compared_only_within_one_version(version, text, has_advice):
    config = default_config("127.0.0.1:0")
    status = replace(HEALTHY, version=version, config=shared_hashes(config) | {"limits": "other"})
    (finding,) = check_node_config(config, "n1", status)
    assert text in finding.text
    assert bool(finding.advice) is has_advice
