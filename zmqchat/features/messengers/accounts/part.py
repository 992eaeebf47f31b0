"""What this part adds to a node."""

from zmqchat.features.messengers.accounts import api
from zmqchat.features.messengers.accounts.registry import Messengers
from zmqchat.features.record import Feature
from zmqchat.web.rest.services import Services


async def _stop(services: Services) -> None:
    await services.component(Messengers).close()


PART = Feature(
    routes={"Messengers": [api]},
    components=lambda services: [Messengers(services)],
    tasks=lambda services: [services.component(Messengers).verify_task],
    start=lambda services: services.component(Messengers).verify(),
    stop=_stop,
)
