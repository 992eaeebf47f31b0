"""What this feature adds to a node."""

from zmqchat.features.announcements import api
from zmqchat.features.announcements.broadcast import Announcements
from zmqchat.features.announcements.data import DATA
from zmqchat.features.record import Feature
from zmqchat.web.rest.services import Services


def _components(services: Services) -> list[object]:
    chat = services.chat
    return [Announcements(services.store, chat.hub, chat.polls, services.config.support.account)]


FEATURE = Feature(
    routes={"Announcements": [api]},
    data=DATA,
    components=_components,
    tasks=lambda services: [services.component(Announcements).recheck],
    start=lambda services: services.component(Announcements).start(),
)
