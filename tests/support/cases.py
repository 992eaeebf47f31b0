"""Builds case events for tests."""

from typing import Any

from zmqchat.chat.sessions.permissions import Identity
from zmqchat.protocol.cases import CaseAction
from zmqchat.store.cases.case_events import Action
from zmqchat.store.cases.case_state import Author
from zmqchat.web.api.desk import CaseActionRequest


def action(act: str, by: Author, *, seq: int | None = 10**9, **fields: Any) -> Action:
    """Return the event for an action, given as in the REST API. By default, ``by`` has read all."""
    return CaseActionRequest(CaseAction(act), seq=seq, **fields).to_event(by, {})


def author_of(agent: Identity) -> Author:
    return Author(agent.user, agent.display_name)
