"""A typical shop's settings: teams with automatic assignment, alerts, and a webhook."""

from pathlib import Path
from typing import Any

from tests.tools.bench.receiver import RunningReceiver
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts, teams
from zmqchat.store.db.transactions import open_database

AGENT = "anna"  # the agent at the desk
_EVENTS = ["opened", "waiting", "done", "rated"]  # enough to keep a CRM up to date
_MEMBERS = {AGENT: "support", "ben": "sales", "chloe": "french"}


def shop_config(receiver: RunningReceiver, visibility: str) -> dict[str, Any]:
    """The keys for nodes.yaml."""
    return {
        "auth": {"mode": "accounts"},  # teams require accounts
        "teams": [
            {"id": "sales", "name": "Sales", "pages": ["/pricing"]},
            {"id": "french", "name": "Français", "languages": ["fr"]},
            {"id": "support", "name": "Support"},
        ],
        "routing": {"default_team": "support", "visibility": visibility, "auto_assign": True},
        "alerts": {"on_duty": {"after_s": 0}, "team": {"after_s": 0}},  # a run is short
        "group_chats": [receiver.group_chat()],
        "webhooks": [{**receiver.webhook(), "events": _EVENTS}],
    }


def add_agents(database: Path) -> None:
    with open_database(f"sqlite:///{database}", may_create=True) as transactions:
        for agent, team in _MEMBERS.items():
            accounts.add_user(transactions, agent, role=Role.AGENT, password=None)
            teams.set_member(transactions, team, agent)
