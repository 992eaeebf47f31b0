"""When the failures of a node's database checks are reported, in simulated time."""

import pytest

from zmqchat.store.db.probe_findings import Failure, ProbeFindings

READ_ONLY = Failure("read-only")
DENIED = Failure("denied")
LIMIT = Failure("limit", is_contention=True)
LOCKED = Failure("locked", is_contention=True)
# What a new connection finds, and what an open one finds in the end.
STATES = {
    ".": (None, None),
    "r": (READ_ONLY, READ_ONLY),
    "d": (DENIED, None),
    "l": (LIMIT, None),
    "L": (LIMIT, LIMIT),
    "h": (LOCKED, None),  # a hiccup: only the last attempt of the check succeeds
}
SHOWN = {
    ("", ""): ".",
    ("writes fail: read-only", ""): "R",
    ("writes fail: limit", ""): "L",
    ("new connections fail: denied", ""): "D",
    ("", "new connections fail: limit"): "n",
}


# One character per 10 s. A regular probe is due once a minute.
@pytest.mark.parametrize(
    ("timeline", "expected"),
    [
        pytest.param(".rrrr..", "...RR..", id="read-only"),
        pytest.param("rr.rr.rr.", ".........", id="failovers"),
        pytest.param("ddddd..", "...DD..", id="changed password"),
        pytest.param("dd.....", ".......", id="one refused login"),
        pytest.param(".h.r.", ".....", id="two hiccups"),
        pytest.param("h.r.", "....", id="hiccup during a regular probe"),
        pytest.param(".dddddddddd", ".........DD", id="between two probes"),
        pytest.param("lllll..", "...nn..", id="limit"),
        pytest.param("llllLLLl", "...nnnLn", id="limit without an open connection"),
        pytest.param("rrrdd", "..RDD", id="changed cause"),
    ],
)
def test_problems_and_notes(timeline, expected):
    findings = ProbeFindings()
    shown = ""
    for step, state in enumerate(timeline):
        now = 10 * step
        on_new, on_open = STATES[state]
        has_written = not (on_open or state == "h" or now % 60 == 0)
        if not has_written or findings.is_repeat_due(now):
            findings.record_probe(now, on_new, has_written=has_written)
        findings.record_write(now, on_open)
        shown += SHOWN[findings.problem, findings.note]
    assert shown == expected
