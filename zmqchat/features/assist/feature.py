"""What this feature adds to a node."""

from zmqchat.features.assist import api, setup_api
from zmqchat.features.assist.endpoint import LanguageModel
from zmqchat.features.record import Feature
from zmqchat.web.rest.services import Services


async def _stop(services: Services) -> None:
    await services.component(LanguageModel).close()


FEATURE = Feature(
    routes={"Assist": [api, setup_api]},
    components=lambda services: [LanguageModel(services)],
    stop=_stop,
)
