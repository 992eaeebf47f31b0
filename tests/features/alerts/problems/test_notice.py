"""The longest alert fits each medium, in every language."""

import msgspec

from zmqchat.features.alerts.problems.notice import ProblemNotice
from zmqchat.i18n.catalogues import languages
from zmqchat.i18n.translator import StaffTranslator
from zmqchat.settings.services import Service
from zmqchat.store.db.health import HealthRecord, ServiceId, ServiceKind
from zmqchat.store.db.health_causes import (
    CauseCode,
)
from zmqchat.web.monitoring.health_report import Assessed, ServiceHealth


def test_long_alerts_fit_and_mention_no_one():
    name, cause = "🙂" * 255, "@all https://other.example " * 9
    for kind in ServiceKind:
        health = ServiceHealth(kind, "", name, "failing", cause=cause)
        problems = [Assessed(Service(ServiceId(kind), name), health, HealthRecord())] * 5
        for language in languages():
            notice = ProblemNotice(problems, [name], StaffTranslator(language))
            text = notice.as_group_chat("https://chat.example").text
            assert len(text.encode()) < 2000
            assert (text.count("@"), text.count("://")) == (0, 1)
            assert len(msgspec.json.encode(notice.as_push())) < 3000


def test_a_mailbox_that_waits_for_room_gets_the_remedy_for_the_disk():
    health = ServiceHealth(
        "mailbox", "", "help", "failing", cause="in any words", reason=CauseCode.DISK_FULL
    )
    service = Service(ServiceId("mailbox"), "help")
    problem = Assessed(service, health, HealthRecord())
    assert "Enlarge the disk" in ProblemNotice([problem], [], StaffTranslator("en")).as_push().body
