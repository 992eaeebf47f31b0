"""What this feature adds to a node."""

from collections.abc import Iterator

from zmqchat.features.first_answers import api
from zmqchat.features.first_answers.bot import FirstAnswers
from zmqchat.features.first_answers.choosing import Chooser
from zmqchat.features.first_answers.data import DATA
from zmqchat.features.first_answers.exam import Exam
from zmqchat.features.record import Feature
from zmqchat.tasks import PeriodicTask
from zmqchat.web.rest.services import Services


def _tasks(services: Services) -> Iterator[PeriodicTask]:
    yield services.component(Exam).task
    yield services.component(FirstAnswers).follow_up


FEATURE = Feature(
    routes={"First answers": [api]},
    data=DATA,
    components=lambda services: [Chooser(services), Exam(services), FirstAnswers(services)],
    tasks=_tasks,
    stop=lambda services: services.component(FirstAnswers).stop(),
)
