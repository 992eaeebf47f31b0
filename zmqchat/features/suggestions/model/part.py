"""What the model adds to a node."""

from zmqchat.features.record import Feature
from zmqchat.features.suggestions.model import api
from zmqchat.features.suggestions.model.embedder import Embedder
from zmqchat.features.suggestions.model.manager import ModelManager
from zmqchat.web.rest.services import Services


def _components(services: Services) -> list[object]:
    embedder = Embedder()
    return [embedder, ModelManager(services, embedder)]


PART = Feature(
    routes={"Suggestions": [api]},
    components=_components,
    tasks=lambda services: [services.component(ModelManager).check_task],
    stop=lambda services: services.component(ModelManager).stop(),
)
