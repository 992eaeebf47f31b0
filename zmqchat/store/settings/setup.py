"""Setup progress, for the welcome page and the checklist shown on an empty desk."""

import msgspec

from zmqchat.config import Config
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.protocol.names import VISITOR_PREFIX
from zmqchat.store.accounts import accounts
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import UNRESTRICTED, Viewer, visible
from zmqchat.store.jobs import restore_hold
from zmqchat.store.models import ConversationTable, DeviceTable, WidgetLoadTable

_FINISHED_KEY = "first_start_finished"
_IMPORTED_FIRST_KEY = "imported_before_first_start"


class SetupSteps(msgspec.Struct, frozen=True, rename="camel"):
    """The checklist of a new installation; true means done."""

    tried_chat: bool
    installed_widget: bool = msgspec.field(name="pastedCode")
    set_hours: bool
    invited_colleague: bool
    enabled_alerts: bool
    set_up_mail: bool


class SetupStatus(msgspec.Struct, frozen=True, rename="camel"):
    """The tasks that remain after an installation or a restore."""

    restore_hold: bool
    is_new: bool
    steps: SetupSteps
    connected: dict[str, dict[str, str]] = {}
    doubted_date: int | None = None
    has_retention: bool = False
    repeat_erasures_since: int | None = None
    unconfirmed_email: str = ""  # the caller's


def read(
    database: Database, config: Config, viewer: Viewer = UNRESTRICTED, can_send_mail: bool = False
) -> SetupStatus:
    hours = [config.support.hours, *(site.hours for site in config.auth.sites)]
    conversations = ConversationTable.select().where(visible(viewer))
    is_chat = ~ConversationTable.customer.startswith(f"{VISITOR_PREFIX}{EMAIL_CHANNEL}-")
    steps = SetupSteps(
        tried_chat=conversations.where(is_chat, ConversationTable.imported_seq == 0).exists(
            database
        ),
        installed_widget=WidgetLoadTable.select().bind(database).exists(),
        set_hours=any(any(schedule.week) for schedule in hours),
        invited_colleague=accounts.has_several_people(database),
        enabled_alerts=_has_alert_target(database, config),
        set_up_mail=can_send_mail,
    )
    has_chats = conversations.exists(database) and not key_values.get(database, _IMPORTED_FIRST_KEY)
    is_in_use = config.auth.sites or steps.set_hours or has_chats
    is_new = not is_in_use and key_values.get(database, _FINISHED_KEY) is None
    return SetupStatus(
        restore_hold=restore_hold.is_held(database),
        is_new=is_new,
        steps=steps,
        repeat_erasures_since=restore_hold.find_repeat_since(database),
    )


def _has_alert_target(database: Database, config: Config) -> bool:
    addresses = [config.alerts.team.email, *(team.email for team in config.teams)]
    has_server = config.mail.server is not None
    return (
        (has_server and (any(addresses) or accounts.has_agent_with_confirmed_email(database)))
        or any(group_chat.enabled for group_chat in config.group_chats)
        or DeviceTable.select().where(DeviceTable.endpoint.is_null(False)).exists(database)
    )


def preserve_first_start(transactions: Transactions) -> None:
    """Call this before an import, whose conversations must not hide the welcome page."""
    database = transactions.database
    with database.connection_context():
        if not ConversationTable.select().exists(database):
            key_values.set_default(database, _IMPORTED_FIRST_KEY, "1")


def mark_finished(transactions: Transactions) -> None:
    key_values.set_default(transactions.database, _FINISHED_KEY, "1")
