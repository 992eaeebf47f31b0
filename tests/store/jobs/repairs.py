"""Runs the repair of positions on any store."""

from unittest import mock

from zmqchat.running_node import POSITIONS
from zmqchat.store.jobs import positions


async def repair_times(store):
    """Repair as a starting node does, with a clock that it trusts."""
    repair = positions.PositionRepair(store, POSITIONS)
    with mock.patch.object(repair, "_may_apply", return_value=True):
        await repair.task.run_once()
