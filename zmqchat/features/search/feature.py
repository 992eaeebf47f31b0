"""What this feature adds to a node."""

from zmqchat.features.record import Feature
from zmqchat.features.search import api
from zmqchat.features.search.data import DATA
from zmqchat.features.search.service import Search

FEATURE = Feature(
    routes={"Search": [api]},
    data=DATA,
    components=lambda services: [Search(services.store)],
    tasks=lambda services: [
        services.component(Search).index_task,
        services.component(Search).merge_task,
    ],
)
