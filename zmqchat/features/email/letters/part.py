"""What this part of the feature adds to a node."""

from zmqchat.features.email.letters import api, draft_expiry, drafts_api
from zmqchat.features.email.letters.data import DATA
from zmqchat.features.email.letters.sender import Letters
from zmqchat.features.record import Feature
from zmqchat.store.messages import scheduled_claims
from zmqchat.tasks import PeriodicTask
from zmqchat.web.rest.services import Services

HOLD_CHECK_INTERVAL_S = 30.0
AUTHOR_CHECK_INTERVAL_S = 10.0


def _register(services: Services) -> list[object]:
    chat = services.chat
    letters = Letters(
        services.store, chat.delivery, chat.cases, chat.hints, services.settings.teams
    )
    chat.scheduled.set_letter_sender(letters)
    return [letters]


def _make_hold_check(services: Services) -> PeriodicTask:
    return PeriodicTask(
        "check the times of held e-mails",
        lambda: services.store.write(scheduled_claims.limit_waits, api.UNDO_MS),
        lambda: HOLD_CHECK_INTERVAL_S,
        is_needed=lambda: bool(services.config.mailboxes),
    )


def _make_author_check(services: Services) -> PeriodicTask:
    return PeriodicTask(
        "check the authors of drafts",
        services.component(Letters).check_authors,
        lambda: AUTHOR_CHECK_INTERVAL_S,
        is_needed=lambda: bool(services.config.mailboxes),
    )


PART = Feature(
    routes={"E-mail": [api, drafts_api]},
    data=DATA,
    components=_register,
    tasks=lambda services: [
        draft_expiry.make_task(services),
        _make_hold_check(services),
        _make_author_check(services),
    ],
)
