"""What importing adds to a node."""

import asyncio
from collections.abc import Iterator

from zmqchat.features.importing import data
from zmqchat.features.importing.runs import api
from zmqchat.features.importing.runs import data as run_data
from zmqchat.features.importing.runs.launcher import ImportLauncher
from zmqchat.features.record import Feature
from zmqchat.store.declarations import FeatureData
from zmqchat.tasks import PeriodicTask
from zmqchat.web.rest.services import Services


def _tasks(services: Services) -> Iterator[PeriodicTask]:
    launcher = services.component(ImportLauncher)
    yield PeriodicTask("delete old import uploads", launcher.delete_old_uploads, lambda: 600)


async def _start(services: Services) -> None:
    await asyncio.to_thread(services.component(ImportLauncher).uploads.delete_orphans)


FEATURE = Feature(
    routes={"Import": [api]},
    data=FeatureData.join([data.DATA, run_data.DATA]),
    components=lambda services: [ImportLauncher(services)],
    tasks=_tasks,
    start=_start,
    stop=lambda services: services.component(ImportLauncher).stop(),
)
