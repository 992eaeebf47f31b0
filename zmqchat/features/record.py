"""The record in which a feature declares what it adds to the core."""

from collections.abc import Awaitable, Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from types import ModuleType

from zmqchat.store.declarations import FeatureData
from zmqchat.store.jobs.timed_worker import TimedJob
from zmqchat.tasks import PeriodicTask
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.services import Services


@dataclass(frozen=True, kw_only=True)
class Feature:
    """The ``FEATURE`` in a feature's ``feature.py``. Every field is optional.

    A node calls each function once, feature by feature in the order of `installed.NAMES`.
    Settings are declared in ``settings.py`` instead, because commands need them too.
    """

    # The modules with its REST handlers, by their heading in docs/reference/rest.md.
    routes: Mapping[str, Sequence[ModuleType]] = field(default_factory=dict)
    # Public pages that it renders itself, by the regular expression for their path.
    pages: Mapping[str, type[ApiHandler]] = field(default_factory=dict)
    # How its tables are exported, erased and purged: the ``DATA`` in its ``data.py``.
    data: FeatureData = field(default_factory=FeatureData)
    # Objects that live as long as the node. `Services.component` finds them by their class.
    components: Callable[[Services], Iterable[object]] = lambda _: ()
    timed_jobs: Callable[[Services], Iterable[TimedJob]] = lambda _: ()  # run on one node
    tasks: Callable[[Services], Iterable[PeriodicTask]] = lambda _: ()  # run on every node
    start: Callable[[Services], Awaitable[None]] | None = None  # before its tasks and requests
    stop: Callable[[Services], Awaitable[None]] | None = None  # after its tasks; in reverse order


def join(*parts: Feature) -> Feature:
    """Combine the parts of a large feature, as if they were listed one after another."""

    async def start(services: Services) -> None:
        for part in parts:
            if part.start:
                await part.start(services)

    async def stop(services: Services) -> None:
        for part in reversed(parts):
            if part.stop:
                await part.stop(services)

    headings = [heading for part in parts for heading in part.routes]
    return Feature(
        routes={
            key: [one for part in parts for one in part.routes.get(key, ())] for key in headings
        },
        pages={path: handler for part in parts for path, handler in part.pages.items()},
        data=FeatureData.join([part.data for part in parts]),
        components=lambda services: (one for part in parts for one in part.components(services)),
        timed_jobs=lambda services: (job for part in parts for job in part.timed_jobs(services)),
        tasks=lambda services: (task for part in parts for task in part.tasks(services)),
        start=start,
        stop=stop,
    )
