"""What this feature adds to a node."""

from zmqchat.features.record import Feature
from zmqchat.features.replies import api, import_api
from zmqchat.features.replies.data import DATA
from zmqchat.features.replies.library import Library

FEATURE = Feature(
    routes={"Saved replies": [api, import_api]},
    data=DATA,
    components=lambda services: [Library(services.store)],
)
