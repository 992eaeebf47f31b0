"""What this feature adds to a node."""

from zmqchat.features.assignment import api, grace
from zmqchat.features.assignment.grace import GraceRecorder
from zmqchat.features.assignment.job import Assigner
from zmqchat.features.assignment.queue_position import QueuePositions
from zmqchat.features.record import Feature
from zmqchat.store.declarations import FeatureData
from zmqchat.store.jobs.timed_worker import TimedJob
from zmqchat.web.rest.services import Services


def _components(services: Services) -> list[object]:
    settings, store, chat = services.settings, services.store, services.chat
    return [
        GraceRecorder(settings, store, chat.hub, chat.availability, chat.cluster),
        Assigner(settings, store, chat.cases, chat.availability, chat.queue),
        QueuePositions(settings, chat.queue, chat.hub, services.clock.now_ms),
    ]


def _timed_jobs(services: Services) -> list[TimedJob]:
    assigner = services.component(Assigner)
    return [assigner.release_job, assigner.job]


FEATURE = Feature(
    routes={"Workload": [api]},
    data=FeatureData(stored_times=grace.STORED_TIMES),
    components=_components,
    timed_jobs=_timed_jobs,
    tasks=lambda services: [
        services.component(QueuePositions).recheck,
        services.component(GraceRecorder).recheck,
    ],
)
