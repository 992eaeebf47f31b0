"""What this part of the feature adds to a node."""

from zmqchat.features.email.letters import api, draft_expiry, drafts_api
from zmqchat.features.email.letters.data import DATA
from zmqchat.features.email.letters.sender import Letters
from zmqchat.features.record import Feature
from zmqchat.store.declarations import TimeColumn
from zmqchat.store.messages.scheduled import AWAITS_UNDO
from zmqchat.store.models import ScheduledMessageTable
from zmqchat.tasks import PeriodicTask
from zmqchat.web.rest.services import Services

AUTHOR_CHECK_INTERVAL_S = 10.0
# The time for Undo, and that of a delivery that has begun. Times that authors chose stay.
_COMPUTED_WAITS = TimeColumn(
    ScheduledMessageTable.due_at,
    api.UNDO_MS,
    where=(AWAITS_UNDO | ScheduledMessageTable.node.is_null()) & ~ScheduledMessageTable.is_held,
)


def _register(services: Services) -> list[object]:
    chat = services.chat
    letters = Letters(
        services.store, chat.delivery, chat.cases, chat.hints, services.settings.teams
    )
    chat.scheduled.set_letter_sender(letters)
    return [letters]


def _make_author_check(services: Services) -> PeriodicTask:
    return PeriodicTask(
        "check the authors of drafts",
        services.component(Letters).check_authors,
        lambda: AUTHOR_CHECK_INTERVAL_S,
        is_needed=lambda: bool(services.config.mailboxes),
    )


PART = Feature(
    routes={"E-mail": [api, drafts_api]},
    data=DATA._replace(stored_times=[_COMPUTED_WAITS]),
    components=_register,
    tasks=lambda services: [
        draft_expiry.make_task(services),
        _make_author_check(services),
    ],
)
