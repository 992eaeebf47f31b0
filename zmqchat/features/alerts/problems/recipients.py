"""The addresses, devices and group chats that are alerted about problems."""

from typing import NamedTuple

from zmqchat.config import Config
from zmqchat.features.alerts.problems.queries import make_key
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts, devices, sso_sessions
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.notifications import alert_preferences
from zmqchat.store.notifications.notifications import Medium


class ProblemRecipient(NamedTuple):
    """One way to reach the admins."""

    medium: Medium
    target: str  # an e-mail address, or the id of a device or group chat
    language: str = ""
    is_paused: bool = False  # its alerts wait


def list_recipients(database: Database, config: Config, now_ms: int) -> dict[str, ProblemRecipient]:
    """An admin who has turned off the e-mails about waiting customers still gets these."""
    stored = alert_preferences.read_all(database)
    subscribed = devices.list_subscribed(database, now_ms)
    found = []
    for account in [] if config.auth.mode == "open" else accounts.list_agents(database):
        if account.role is not Role.ADMIN:
            continue
        preferences = stored.get(account.name, alert_preferences.AlertPreferences())
        language, is_paused = preferences.language, preferences.pause_end(now_ms) is not None
        if address := sso_sessions.alert_address(database, account):
            found.append(ProblemRecipient(Medium.MAIL, address, language))
        found += [
            ProblemRecipient(Medium.PUSH, device.id, device.language or language, is_paused)
            for device in subscribed
            if device.user == account.name
        ]
    if config.alerts.team.email and all(one.medium is not Medium.MAIL for one in found):
        found.append(ProblemRecipient(Medium.MAIL, config.alerts.team.email))
    found += [
        ProblemRecipient(Medium.GROUP_CHAT, group_chat.id)
        for group_chat in config.group_chats
        if group_chat.enabled and not group_chat.teams
    ]
    return {make_key(one.medium, one.target): one for one in found}
