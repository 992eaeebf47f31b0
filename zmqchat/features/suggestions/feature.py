"""What this feature adds to a node."""

from collections.abc import Iterator

from zmqchat.features.record import Feature, join
from zmqchat.features.replies.library import Library
from zmqchat.features.suggestions import api
from zmqchat.features.suggestions.data import DATA
from zmqchat.features.suggestions.learner import Learner
from zmqchat.features.suggestions.model.embedder import Embedder
from zmqchat.features.suggestions.model.part import PART
from zmqchat.features.suggestions.suggester import REFRESH_INTERVAL_S, Suggester
from zmqchat.tasks import PeriodicTask
from zmqchat.web.rest.services import Services


def _components(services: Services) -> Iterator[object]:
    yield Suggester(services.store, services.component(Library), services.component(Embedder))
    yield Learner(services)


def _tasks(services: Services) -> Iterator[PeriodicTask]:
    suggester = services.component(Suggester)
    yield PeriodicTask(
        "load reply examples",
        suggester.refresh,
        lambda: REFRESH_INTERVAL_S,
        is_needed=lambda: services.config.suggestions.enabled or suggester.holds_vectors,
    )
    yield from services.component(Learner).tasks


FEATURE = join(
    PART, Feature(routes={"Suggestions": [api]}, data=DATA, components=_components, tasks=_tasks)
)
