"""Runs the repair of stored times on any store."""

from unittest import mock

from zmqchat.running_node import STORED_TIMES
from zmqchat.store.jobs import stored_times


async def repair_times(store):
    """Repair as a starting node does, with a clock that it trusts."""
    repair = stored_times.StoredTimeRepair(store, STORED_TIMES)
    with mock.patch.object(repair, "_may_apply", return_value=True):
        await repair.task.run_once()
