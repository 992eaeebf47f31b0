"""What this feature adds to a node."""

from zmqchat.features.persons import api, duplicates
from zmqchat.features.persons.data import DATA
from zmqchat.features.record import Feature
from zmqchat.web.api.customers import PersonHook

FEATURE = Feature(
    routes={"Persons": [api, duplicates]},
    data=DATA,
    components=lambda _: [PersonHook(api.read_if_complete)],
)
