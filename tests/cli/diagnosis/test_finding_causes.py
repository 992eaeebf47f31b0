"""`zmqchat doctor` folds the cluster's problems under its own findings that explain them."""

import pytest
from msgspec.structs import replace

from tests.support.node_statuses import HEALTHY
from zmqchat import config
from zmqchat.cli.diagnosis.checks import error_finding, warning_finding
from zmqchat.cli.diagnosis.finding_causes import NOT_READY, UNAPPLIED, link_causes
from zmqchat.config.one_machine import find_one_machine_values
from zmqchat.web.monitoring.cluster_status import (
    ClusterProblem,
    ClusterStatus,
    NodeReport,
    ProblemKind,
)
from zmqchat.web.monitoring.node_client import RequestFailure

TWO_MACHINES = "nodes: [{name: n1, http: '10.0.0.1:8001'}, {name: n2, http: '10.0.0.2:8001'}]"


def list_causes(findings, *problems, status=None):
    cluster = ClusterStatus("zmqchat", "", list(problems), [NodeReport("n1", "", "", status)])
    return [one.cause for one in link_causes(findings, cluster)]


@pytest.mark.parametrize(
    ("kind", "reason", "words"),
    [
        (ProblemKind("silent"), RequestFailure.OTHER_DATABASE, "its own SQLite file"),
        (ProblemKind.MISSING_HEARTBEATS, "loopback_mesh", "set mesh to"),
    ],
)
def test_a_warning_of_the_file_explains_what_it_predicts(tmp_path, kind, reason, words):
    (file := tmp_path / "nodes.yaml").write_text(TWO_MACHINES)
    warnings = find_one_machine_values(config.load(file, {}))
    findings = [warning_finding("configuration", text, "") for text in warnings]
    findings.append(error_finding("cluster", "effect", ""))
    *others, cause = list_causes(findings, ClusterProblem(kind, "n1", "", "effect", reason))
    assert others == ["", ""]
    assert words in cause


def test_a_stopped_database_is_one_error():
    findings = [
        error_finding("database", "refused", ""),
        error_finding("cluster", "n1 has no database", ""),
        error_finding("node", f"n1 {NOT_READY}no database", ""),
        error_finding("files", "n1 has too many", ""),
    ]
    own = ClusterProblem(ProblemKind.DATABASE, "this command", "", "no database")
    effect = ClusterProblem(ProblemKind.DATABASE, "n1", "", "n1 has no database", cause=own.text)
    assert list_causes(findings, own, effect) == ["", "refused", "refused", ""]


@pytest.mark.parametrize(("edited", "cause"), [([], "n2 differs"), (["mesh"], "")])
def test_the_other_node_is_blamed_only_if_it_needs_a_restart(edited, cause):
    findings = [
        warning_finding("cluster", "n2 differs", ""),
        warning_finding("configuration", f"n1 {UNAPPLIED}mesh", ""),
    ]
    problem = ClusterProblem(ProblemKind.CONFIG, "n2", "mesh", "n2 differs")
    status = replace(HEALTHY, changed_sections=edited)
    assert list_causes(findings, problem, status=status) == ["", cause]
