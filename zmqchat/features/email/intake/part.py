"""What this part of the feature adds to a node."""

from zmqchat.features.email.answers import sent_copies
from zmqchat.features.email.intake import api, sender_check_health, set_aside
from zmqchat.features.email.intake.data import DATA
from zmqchat.features.email.intake.intake import Intake
from zmqchat.features.email.intake.set_aside_counter import SetAsideCounter
from zmqchat.features.record import Feature
from zmqchat.store.db import believed_date
from zmqchat.tasks import PeriodicTask
from zmqchat.web.rest.services import Services

EXPIRY_INTERVAL_S = 600.0


def _tasks(services: Services) -> list[PeriodicTask]:
    async def delete_expired() -> None:
        store = services.store
        now_ms = await store.read(believed_date.expiry_time_ms, services.clock.now_ms())
        while ids := await store.read(set_aside.find_expired, now_ms):
            await store.write(set_aside.delete_expired, ids, now_ms)
        await sent_copies.delete_expired(store, now_ms)

    return [
        PeriodicTask("delete old set-aside e-mails", delete_expired, lambda: EXPIRY_INTERVAL_S),
        services.component(SetAsideCounter).task,
        sender_check_health.make_task(services),
    ]


PART = Feature(
    routes={"E-mail": [api]},
    data=DATA,
    components=lambda services: [Intake(services), SetAsideCounter(services), api.DocumentLock()],
    tasks=_tasks,
    stop=lambda services: services.component(Intake).parser.close(),
)
