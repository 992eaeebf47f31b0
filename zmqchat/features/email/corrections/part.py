"""What this part of the feature adds to a node."""

from __future__ import annotations

from zmqchat.features.email.corrections import merged_senders, sender_rules_api, set_aside_api
from zmqchat.features.email.corrections.data import DATA
from zmqchat.features.record import Feature
from zmqchat.tasks import PeriodicTask
from zmqchat.web.rest.services import Services

REPAIR_INTERVAL_S = 60.0


def _tasks(services: Services) -> list[PeriodicTask]:
    has_run = False

    async def repair() -> None:
        nonlocal has_run
        await merged_senders.repair_on_node(services.store)
        has_run = True

    task = PeriodicTask(
        "separate merged e-mail senders",
        repair,
        lambda: REPAIR_INTERVAL_S,
        # A mailbox that was removed may have left such threads.
        is_needed=lambda: not has_run or bool(services.config.mailboxes),
    )
    task.run_soon()
    return [task]


PART = Feature(routes={"E-mail": [set_aside_api, sender_rules_api]}, data=DATA, tasks=_tasks)
