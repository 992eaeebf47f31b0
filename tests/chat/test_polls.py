"""A change in the database wakes only the job that polls for it."""

from tests.chat.two_nodes import two_nodes
from tests.support.client import until
from zmqchat.protocol.mesh_frames import DatabaseChanged


async def take_woken(node):
    """Wait until any poll is woken, then return and reset all that are."""
    tasks = node.polls._tasks
    await until("a woken poll", lambda: any(task._wake.is_set() for task in tasks), str)
    woken = [task.name for task in tasks if task._wake.is_set()]
    for task in tasks:
        task._wake.clear()
    return woken


async def test_change_wakes_only_its_job_on_each_node(tmp_path):
    async with two_nodes(tmp_path) as (here, there, _):
        await here.settings.propagate_change()
        assert await take_woken(there) == ["reload the settings"]
        for part in here.bell, here.pauses, here.edits, here.delivery_reporter:
            here.polls.run_on_all_nodes(part.recheck)
            assert await take_woken(here) == await take_woken(there) == [part.recheck.name]


async def test_unknown_job_of_another_release_wakes_all_jobs(tmp_path):
    async with two_nodes(tmp_path) as (here, there, _):
        here.bus.publish_control(DatabaseChanged("a renamed job"))
        assert await take_woken(there) == [task.name for task in there.polls._tasks]
