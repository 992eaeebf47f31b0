"""Runs the repair of positions on any store."""

from zmqchat.running_node import POSITIONS
from zmqchat.store.jobs.positions import PositionRepair


async def repair_times(store):
    """Repair as a starting node does."""
    await PositionRepair(store, POSITIONS).task.run_once()
