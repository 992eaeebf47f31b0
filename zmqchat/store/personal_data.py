"""The kinds of personal data, and how each is exported and erased.

Add every new kind of personal data to `PERSONAL_DATA`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from typing import NamedTuple

from zmqchat.store import (
    alert_preferences,
    devices,
    event_queue,
    factors,
    looking,
    notifications,
    scheduled,
    sso_sessions,
    topics,
)
from zmqchat.store.dialects.base import Database
from zmqchat.store.models import (
    AlertPreferenceTable,
    ConversationTable,
    CustomerDetailsTable,
    DeskViewerTable,
    DeviceTable,
    FactorTable,
    LoginTable,
    SsoSessionTable,
    TeamMemberTable,
    UserTable,
)
from zmqchat.store.person_erasure import (
    Person,
    erase_audit,
    erase_case_entries,
    erase_events,
    erase_files,
    erase_messages,
    erase_pictures,
    erase_read_log,
    erase_settings,
    erase_waits,
    eraser_by_name,
    eraser_by_owner,
)
from zmqchat.store.person_export import (
    Record,
    export_account,
    export_audit,
    export_case_entries,
    export_conversation,
    export_details,
    export_files,
    export_login,
    export_memberships,
    export_messages,
    export_pictures,
    export_read_log,
    export_settings,
    export_waits,
)


class PersonalData(NamedTuple):
    """A kind of personal data."""

    kind: str
    export: Callable[[Database, str], Iterator[Record]]
    erase: Callable[[Database, Person], int]  # inside a transaction; returns the number of rows


# Listed in export order. Erasure runs in reverse, because messages refer to their conversation.
PERSONAL_DATA = (
    PersonalData("account", export_account, eraser_by_name(UserTable.name)),
    PersonalData("details", export_details, eraser_by_name(CustomerDetailsTable.customer)),
    PersonalData("conversation", export_conversation, eraser_by_name(ConversationTable.customer)),
    PersonalData("case entry", export_case_entries, erase_case_entries),
    PersonalData(
        "topic",
        topics.export_for_person,
        lambda database, person: topics.delete_for_person(database, person.name),
    ),
    PersonalData("wait", export_waits, erase_waits),
    PersonalData("event", event_queue.export_for_person, erase_events),
    PersonalData(
        "notification",
        notifications.export_for_person,
        lambda database, person: notifications.delete_for_person(database, person.name),
    ),
    PersonalData("message", export_messages, erase_messages),
    PersonalData(
        "scheduled message",
        scheduled.export_for_person,
        lambda database, person: scheduled.delete_for_person(database, person.name),
    ),
    PersonalData("file", export_files, erase_files),
    PersonalData("picture", export_pictures, erase_pictures),
    PersonalData("setting", export_settings, erase_settings),
    PersonalData("team membership", export_memberships, eraser_by_name(TeamMemberTable.agent)),
    PersonalData("read log entry", export_read_log, erase_read_log),
    PersonalData("device", devices.export_for_person, eraser_by_owner(DeviceTable)),
    PersonalData(
        "alert preference",
        alert_preferences.export_for_person,
        eraser_by_owner(AlertPreferenceTable),
    ),
    PersonalData("second factor", factors.export_for_person, eraser_by_owner(FactorTable)),
    PersonalData(
        "single sign-on", sso_sessions.export_for_person, eraser_by_owner(SsoSessionTable)
    ),
    PersonalData("open desk", looking.export_for_person, eraser_by_name(DeskViewerTable.agent)),
    PersonalData("login", export_login, eraser_by_name(LoginTable.user)),
    PersonalData("audit", export_audit, erase_audit),
)
