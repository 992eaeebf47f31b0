"""What this feature adds to a node."""

from zmqchat.features.alerts import api, push_api
from zmqchat.features.alerts.data import DATA
from zmqchat.features.alerts.delivery import AlertDelivery
from zmqchat.features.alerts.job import Alerter
from zmqchat.features.alerts.problems.alerter import ProblemAlerter
from zmqchat.features.alerts.problems.heartbeat import MonitorHeartbeat
from zmqchat.features.record import Feature
from zmqchat.store.jobs.timed_worker import TimedJob
from zmqchat.web.rest.services import Services


def _timed_jobs(services: Services) -> list[TimedJob]:
    delivery = services.component(AlertDelivery)
    return [
        Alerter(services.settings, services.store, delivery.queue_context, delivery.send_soon).job
    ]


async def _stop(services: Services) -> None:
    await services.component(AlertDelivery).push.close()
    await services.component(AlertDelivery).group_chats.close()


FEATURE = Feature(
    routes={"Alerts": [api], "Push notifications": [push_api]},
    data=DATA,
    components=lambda services: [AlertDelivery(services)],
    timed_jobs=_timed_jobs,
    tasks=lambda services: [ProblemAlerter(services).task, MonitorHeartbeat(services).task],
    stop=_stop,
)
