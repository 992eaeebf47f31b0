"""The results of a run, as a table and as JSON."""

import statistics
from collections.abc import Iterable
from typing import Any

from rich.console import Console
from rich.table import Table

from tests.tools.faults.held_locks import RECOVERY_S
from tests.tools.faults.run import QUIET_S, Broken, Outcome
from tests.tools.faults.silent_host import PRESENCE_WITHIN_S

SHOWN = 5  # examples per kind of violation


def as_data(outcome: Outcome) -> dict[str, Any]:
    """Return the figures of a run, times in seconds."""
    history, verdict = outcome.history, outcome.verdict
    delays = sorted(history.delays().values()) or [0.0]
    waits = sorted(
        acked_at - history.sent_at[text] for text, acked_at in history.acked_at.items()
    ) or [0.0]
    return {
        "seed": outcome.plan.seed,
        "seconds": outcome.plan.seconds,
        "sent": len(history.sent),
        "acknowledged": len(history.acked_at),
        "faults": _by_fault(outcome),
        "lost": {where.value: count for where, count in verdict.lost_by_place().items()},
        "doubled": len(verdict.doubled),
        "out_of_order": len(verdict.out_of_order),
        "unexpected": len(verdict.unexpected),
        "holes": len(verdict.holes),
        "unanswered": len(verdict.unanswered),
        "refused": len(verdict.refused),
        "ack_after_s": _spread(waits),
        "shown_after_ack_s": _spread(delays),
        "held_up_by_frozen_node_s": _spread(sorted(history.held_up_s) or [0.0]),
        "presence_right_after_s": history.presence_after_s,
        "conversations_forgotten": history.forgotten,
        "caught_up_after_s": outcome.caught_up_s,
        "good": outcome.good,
    }


def _by_fault(outcome: Outcome) -> dict[str, dict[str, float]]:
    """For each kind of fault, its count and the slowest messages during it."""
    history = outcome.history
    acks = {text: at - history.sent_at[text] for text, at in history.acked_at.items()}
    delays = history.delays()
    kinds: dict[str, list[Broken]] = {}
    for broken in outcome.broken:
        kinds.setdefault(broken.fault, []).append(broken)
    return {
        kind: {
            "count": len(some),
            "slowest_ack_s": max(_slowest(one, history.sent_at, acks) for one in some),
            "slowest_shown_s": max(_slowest(one, history.acked_at, delays) for one in some),
        }
        for kind, some in sorted(kinds.items())
    }


def _slowest(broken: Broken, since: dict[str, float], took: dict[str, float]) -> float:
    """The longest duration of any operation that began during a fault."""
    within = (
        took[text]
        for text, at in since.items()
        if broken.began <= at <= broken.ended and text in took
    )
    return round(max(within, default=0.0), 3)


def _spread(times: list[float]) -> dict[str, float]:
    return {
        "median": round(statistics.median(times), 3),
        "p99": round(times[int(0.99 * (len(times) - 1))], 3),
        "most": round(times[-1], 3),
    }


def show(outcome: Outcome, console: Console) -> None:
    data = as_data(outcome)
    table = Table("fault", "times", "sent to ack", "ack to shown", title="Broken, and the slowest")
    for kind, row in data["faults"].items():
        times = (f"{row[name]:.2f} s" for name in ("slowest_ack_s", "slowest_shown_s"))
        table.add_row(kind, str(row["count"]), *times)
    console.print(table)
    table = Table("what", "figure", title="Results")
    for name, value in data.items():
        if name != "faults":
            table.add_row(name.replace("_", " "), _in_words(value))
    console.print(table)
    for broken in outcome.broken if not outcome.good else ():
        at = broken.began - outcome.began
        took = broken.ended - broken.began
        console.print(f"{at:6.1f} s, for {took:.1f} s: {broken.fault} {broken.victim}")
    for line in complaints(outcome):
        console.print(line, style="red", markup=False, highlight=False)


def complaints(outcome: Outcome) -> Iterable[str]:
    """Describe the violations, with a few examples of each kind."""
    if outcome.caught_up_s is None:
        yield f"messages were still missing {QUIET_S:g} s after the last repair"
    if outcome.history.forgotten == 0:
        yield "no conversation was forgotten; run for longer, or with more clients"
    if outcome.is_presence_late:
        yield f"presence was still wrong {PRESENCE_WITHIN_S:g} s after a silent host had returned"
    for seconds in outcome.history.held_up_s:
        if seconds > RECOVERY_S:
            yield f"a frozen node blocked the others for {seconds:.0f} s or more"
    for kind, found in outcome.verdict._asdict().items():
        for example in found[:SHOWN]:
            yield f"{kind.replace('_', ' ')}: {example}"
        if len(found) > SHOWN:
            yield f"{kind.replace('_', ' ')}: and {len(found) - SHOWN} more"


def _in_words(value: object) -> str:
    if isinstance(value, dict):
        return ", ".join(f"{name} {figure}" for name, figure in value.items()) or "none"
    return f"{value:.2f}" if isinstance(value, float) else str(value)
