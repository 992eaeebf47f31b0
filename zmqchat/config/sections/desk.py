"""The ``desk`` section of nodes.yaml; see `schema`."""

from typing import Annotated

import msgspec
from msgspec import Meta

from zmqchat.config.key_specs import EDITABLE

_Delay = Annotated[int, Meta(ge=1, le=30 * 86_400)]
_Target = Annotated[int, Meta(ge=10, le=30 * 86_400)]


class AutoClose(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Automatic closing of conversations in which the customer has stopped replying."""

    enabled: Annotated[bool, "Remind the customer, then mark the conversation as done."] = False
    remind_after_s: Annotated[_Delay, "Seconds from the agent's last reply to the reminder."] = (
        86_400
    )
    close_after_s: Annotated[_Delay, "Seconds from the reminder to closing."] = 86_400
    reminder: Annotated[dict[str, str], "Custom text for the reminder."] = {}


class AnswerTargets(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """How soon customers should get an answer, in opening hours; see docs/owners/queue.md."""

    chat_s: Annotated[_Target, "Seconds for a chat."] = 120
    messenger_s: Annotated[_Target, "Seconds for messengers and the API channel."] = 1800
    email_s: Annotated[
        _Target, "Seconds for e-mail, and for chats that begin outside the opening hours."
    ] = 28_800


class TeamTargets(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A team's own targets. For one that is not set, desk.targets applies."""

    chat_s: Annotated[_Target | None, "Seconds for a chat."] = None
    messenger_s: Annotated[_Target | None, "Seconds for messengers and the API channel."] = None
    email_s: Annotated[
        _Target | None, "Seconds for e-mail, and for chats that begin outside the opening hours."
    ] = None


class DeskConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """How conversations are closed and counted; see docs/owners/closing.md."""

    ask_label: Annotated[
        bool, EDITABLE, "Ask for a label when an agent closes a conversation that has none."
    ] = False
    keep_done_on_thanks: Annotated[
        bool, EDITABLE, "Do not reopen a conversation if the customer only says thanks."
    ] = True
    agent_statistics: Annotated[
        bool,
        EDITABLE,
        "Show statistics and ratings per agent. Local law may require the agents' consent.",
    ] = True
    auto_close: Annotated[AutoClose, EDITABLE] = AutoClose()
    targets: Annotated[AnswerTargets, EDITABLE] = AnswerTargets()
