"""What this part of the feature adds to a node."""

from zmqchat.features.email.letters import api, draft_expiry, drafts_api
from zmqchat.features.email.letters.data import DATA
from zmqchat.features.email.letters.sender import Letters
from zmqchat.features.record import Feature
from zmqchat.web.rest.services import Services


def _register(services: Services) -> list[object]:
    chat = services.chat
    letters = Letters(services.store, chat.delivery, chat.cases, chat.drafts)
    chat.scheduled.set_letter_sender(letters)
    return [letters]


PART = Feature(
    routes={"E-mail": [api, drafts_api]},
    data=DATA,
    components=_register,
    tasks=lambda services: [draft_expiry.make_task(services)],
)
