"""Shop setup progress, for the welcome page and the checklist shown on an empty desk."""

from __future__ import annotations

import msgspec

from zmqchat.config import Config
from zmqchat.protocol.client_events import Role
from zmqchat.store import accounts, nodes, restore_hold, settings
from zmqchat.store.dialects.base import Database
from zmqchat.store.models import ConversationTable, SiteSightingTable
from zmqchat.store.transactions import Transactions
from zmqchat.store.visibility import UNRESTRICTED, Viewer, visible

_FINISHED_KEY = "first_start_finished"


class SetupSteps(msgspec.Struct, frozen=True, rename="camel"):
    """The checklist of a new shop; true means done."""

    tried_chat: bool
    pasted_code: bool
    set_hours: bool
    invited_colleague: bool


class SetupStatus(msgspec.Struct, frozen=True, rename="camel"):
    """The tasks that remain after an installation, an upgrade or a restore."""

    restore_hold: bool
    old_nodes: list[str]
    is_new: bool
    steps: SetupSteps


def read(database: Database, config: Config, viewer: Viewer = UNRESTRICTED) -> SetupStatus:
    hours = [config.support.hours, *(site.hours for site in config.auth.sites)]
    people = [account for account in accounts.list_agents(database) if account.role is not Role.BOT]
    steps = SetupSteps(
        tried_chat=ConversationTable.select().where(visible(viewer)).bind(database).exists(),
        pasted_code=SiteSightingTable.select().bind(database).exists(),
        set_hours=any(any(schedule.week) for schedule in hours),
        invited_colleague=len(people) > 1,
    )
    is_in_use = config.auth.sites or steps.set_hours or steps.tried_chat
    is_new = not is_in_use and settings.get(database, _FINISHED_KEY) is None
    return SetupStatus(restore_hold.is_held(database), nodes.list_outdated(database), is_new, steps)


def mark_finished(transactions: Transactions) -> None:
    settings.set_default(transactions.database, _FINISHED_KEY, "1")
