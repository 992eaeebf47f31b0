"""What this part adds to a node."""

from zmqchat.features.messengers.receiving import hook_api
from zmqchat.features.messengers.receiving.data import DATA
from zmqchat.features.messengers.receiving.downloads import BacklogWorker
from zmqchat.features.messengers.receiving.intake import MessengerIntake
from zmqchat.features.messengers.receiving.pollers import MessengerPollers
from zmqchat.features.record import Feature
from zmqchat.tasks import PeriodicTask
from zmqchat.web.rest.services import Services


def _components(services: Services) -> list[object]:
    backlog = BacklogWorker(services)
    intake = MessengerIntake(services, backlog.wake)
    return [
        backlog,
        intake,
        MessengerPollers(services),
        hook_api.HookBytes(),
        hook_api.HookSenders(),
    ]


def _tasks(services: Services) -> list[PeriodicTask]:
    return [services.component(MessengerPollers).task, services.component(BacklogWorker).task]


async def _stop(services: Services) -> None:
    await services.component(MessengerPollers).stop()
    await services.component(MessengerIntake).stop()
    await services.component(BacklogWorker).stop()


PART = Feature(
    routes={"Messengers": [hook_api]}, data=DATA, components=_components, tasks=_tasks, stop=_stop
)
