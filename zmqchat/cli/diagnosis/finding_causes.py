"""Links each finding of `zmqchat doctor` to the one that explains it; see `causes` for problems."""

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from msgspec.structs import replace

from zmqchat.cli.diagnosis.checks import Finding, Verdict
from zmqchat.config.one_machine import SEPARATE_DATABASES, UNREACHABLE_NODES

if TYPE_CHECKING:
    from zmqchat.web.monitoring.cluster_status import ClusterStatus

# These follow a node's name.
NOT_READY = "is not ready, /readyz returns 503: "
UNAPPLIED = "is running with a different configuration: "
# The start of the file's warning that predicts a problem, by `RequestFailure`.
_WARNINGS = {"other_database": SEPARATE_DATABASES, "loopback_mesh": UNREACHABLE_NODES}


def link_causes(findings: Sequence[Finding], cluster: ClusterStatus) -> list[Finding]:
    """Set each finding's ``cause``. A cause is among the findings, and has none itself."""
    texts = {finding.text for finding in findings}
    causes: dict[str, str] = {}
    for effect, cause in _list_links(findings, cluster):
        if cause in texts and cause != effect:
            causes.setdefault(effect, cause)

    def find_root(text: str) -> str:
        return find_root(causes[text]) if text in causes else text

    return [
        replace(one, cause=find_root(one.text)) if one.text in causes else one for one in findings
    ]


def _list_links(findings: Sequence[Finding], cluster: ClusterStatus) -> Iterator[tuple[str, str]]:
    """Yield the texts of an effect and its cause, the preferred cause first."""
    from zmqchat.web.monitoring.cluster_status import ProblemKind

    def select(subject: str, start: str = "") -> list[str]:
        failed = (one for one in findings if one.verdict is not Verdict.OK)
        return [one.text for one in failed if one.subject == subject and one.text.startswith(start)]

    names = {node.name for node in cluster.nodes}
    unedited = [one.name for one in cluster.nodes if one.status and not one.status.changed_sections]
    # The command's own database problem is the first error of `check_database` here.
    errors = (one.text for one in findings if one.verdict is Verdict.ERROR)
    own_error = next((text for text in errors if text in select("database")), "")
    own_problems = {
        problem.text
        for problem in cluster.problems
        if problem.kind is ProblemKind.DATABASE and problem.subject not in names
    }
    for problem in cluster.problems:
        if problem.cause:
            yield problem.text, own_error if problem.cause in own_problems else problem.cause
        if start := _WARNINGS.get(problem.reason or ""):
            yield from ((problem.text, text) for text in select("configuration", start))
        elif problem.kind is ProblemKind.FORWARDER:
            # If a node's own configuration is the cause, this machine's check fails by it too.
            for text in select("forwarder", f"{problem.subject} "):
                yield (text, problem.cause) if problem.cause else (problem.text, text)
        elif problem.kind is ProblemKind.DATABASE:
            not_ready = select("node", f"{problem.subject} {NOT_READY}")
            yield from ((text, problem.text) for text in not_ready)
        elif problem.kind is ProblemKind.CONFIG:
            unapplied = select("configuration", f"{problem.subject} {UNAPPLIED}")
            # On that node's machine, it is the correct nodes that differ from the command's file.
            unapplied += [f"{name} {UNAPPLIED}{problem.detail}" for name in unedited]
            yield from ((text, problem.text) for text in unapplied)
    first_by_sections: dict[str, str] = {}  # several nodes have missed the same edit
    for text in select("configuration"):
        if sections := text.partition(UNAPPLIED)[2]:
            yield text, first_by_sections.setdefault(sections, text)
