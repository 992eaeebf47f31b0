"""Turns the records of ``crowd.mjs`` into figures."""

import math
from collections import defaultdict
from collections.abc import Sequence
from typing import Any

from tests.tools.bench.load import Figures

Record = dict[str, Any]

HELD_S = 3
NEW_CHAT_S = 10


def subtract_calm(storm: Figures, calm: Figures) -> Figures:
    """Return what a storm costs beyond an equally long time of the ordinary load."""
    names = ("desk_requests", "statements", "node_cpu_s", "database_cpu_s")
    factor = storm["seconds"] / calm["seconds"]
    net = {f"net_{name}": storm[name] - factor * calm[name] for name in names}
    return net | {"net_cpu_s": net["net_node_cpu_s"] + net["net_database_cpu_s"]}


def count_cores(used: Figures) -> Figures:
    names = ("node", "database", "proxy", "generator")
    return {f"{name}_cores": used[f"{name}_cpu_s"] / used["seconds"] for name in names}


def count_moves(records: Sequence[Record], calm_from: float) -> Figures:
    """Count how often pages lost or left a socket, and for how long after the last fault."""
    times = [one["at"] - calm_from for one in records if one["kind"] == "offline"]
    return {"moves": len(times), "last_move_s": max([0, *times])}


def summarize(
    records: Sequence[Record], start: float, window_s: float, end: float, *, is_silent: bool = False
) -> Figures:
    """Whatever is unfinished at ``end`` counts with its time so far.

    Percentiles and shares cover the arrivals of the first ``window_s``, however long a build takes.
    A desk's gap begins with its disconnect, but at ``start`` if its node has been silent since.
    """
    by_kind = defaultdict(list)
    for record in records:
        by_kind[record["kind"]].append(record)

    def early(kind: str) -> list[Record]:
        return [one for one in by_kind[kind] if start <= one["at"] <= start + window_s]

    def duration(chosen: Sequence[Record], quantile: float = 1) -> float:
        times = sorted(one.get("end", end) - one["at"] for one in chosen) or [0]
        return float(times[math.ceil(quantile * len(times)) - 1])

    def percent(kind: str, within_s: float = math.inf) -> float:
        served = ["end" in one and one["end"] - one["at"] <= within_s for one in early(kind)]
        return 100 * sum(served) / max(len(served), 1)

    connected = [one for one in by_kind["message"] if one["connected"]]
    gaps = [one | {"at": start} if is_silent else one for one in by_kind["catch_up"]]
    return {
        "held": sum(one.get("end", end) - one.get("acked", end) > HELD_S for one in connected),
        "sent_while_connected": len(connected),
        "delivery_p50_s": duration(early("message"), 0.5),
        "delivery_p95_s": duration(early("message"), 0.95),
        "nobody_here": len({one["user"] for one in by_kind["nobody_here"]}),
        "longest_offline_s": duration(by_kind["offline"]),
        "disconnected_desks": len({one["user"] for one in by_kind["catch_up"]}),
        "replayed_desks": len({one["user"] for one in by_kind["replay"]}),
        "reloaded_desks": len({one["user"] for one in by_kind["reload"]}),
        "gap_p50_s": duration(gaps, 0.5),
        "gap_max_s": duration(gaps),
        "desk_requests": len(by_kind["desk_request"]),
        "failed_desk_requests": sum(one["failed"] for one in by_kind["desk_request"]),
        "new_chats": len(early("new_chat")),
        "new_chats_percent": percent("new_chat", NEW_CHAT_S),
        "awaited_answers": len(by_kind["awaited_answer"]),
        "awaited_answer_s": duration(by_kind["awaited_answer"]),
        "views_per_s": len(early("view")) / window_s,
        "widgets_online_percent": percent("view"),
        "script_errors": len(by_kind["script_error"]),
        "generator_lag_s": duration(by_kind["lag"]),
    }
