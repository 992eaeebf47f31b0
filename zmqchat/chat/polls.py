"""Polls of the database that also run at once when a node reports a change.

The ``DatabaseChanged`` frame only names the job to run. A lost one causes nothing but a delay, and
CLI commands need not join the mesh.
"""

from collections.abc import Awaitable, Callable

from zmqchat.mesh.bus import Bus
from zmqchat.protocol.mesh_frames import DatabaseChanged
from zmqchat.tasks import PeriodicTask

POLL_INTERVAL_S = 5.0


class DatabasePolls:
    """The subscribers to ``DatabaseChanged`` on one node."""

    def __init__(self, bus: Bus) -> None:
        self._bus = bus
        self._tasks: list[PeriodicTask] = []

    def add(self, description: str, poll: Callable[[], Awaitable[object]]) -> PeriodicTask:
        """Return a subscribed task, which the caller must start."""
        task = PeriodicTask(description, poll, lambda: POLL_INTERVAL_S)
        self.subscribe(task)
        return task

    def subscribe(self, task: PeriodicTask) -> None:
        self._tasks.append(task)

    def run_on_all_nodes(self, task: PeriodicTask) -> None:
        """Call this after committing a change that ``task`` polls for."""
        task.run_soon()
        self._bus.publish_control(DatabaseChanged(task.name))

    def on_database_changed(self, job: str) -> None:
        """Run the named job. Another release may send an unknown name: then run all."""
        named = [task for task in self._tasks if task.name == job]
        for task in named or self._tasks:
            task.run_soon()
