"""The ``alerts`` section of nodes.yaml; see `schema`."""

from typing import Annotated

import msgspec
from msgspec import Meta

from zmqchat.config.formats import EMAIL, LANGUAGE
from zmqchat.config.key_specs import EDITABLE

_Delay = Annotated[int, Meta(ge=0, le=86_400), "Seconds between the first alert and this one."]
_Push = Annotated[bool, "Send a push notification to each agent's devices."]
_Email = Annotated[bool, "Send an e-mail to each agent."]


class AssigneeStep(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """First alert: immediately, to the assignee or, if there is none, to all agents on duty."""

    push: _Push = True
    email: _Email = False


class OnDutyStep(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Second alert: to all agents on duty in the conversation's team."""

    after_s: _Delay = 120
    push: _Push = True
    email: _Email = True


class TeamStep(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Third alert: to the team's e-mail address and group chats."""

    after_s: _Delay = 600
    email: Annotated[
        str | None, EMAIL, "Address to alert, unless the conversation's team has its own."
    ] = None


class Alerts(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Alerts about customers who are waiting while no agent is in the inbox.

    See docs/owners/alerts.md.
    """

    assignee: Annotated[AssigneeStep, EDITABLE] = AssigneeStep()
    on_duty: Annotated[OnDutyStep, EDITABLE] = OnDutyStep()
    team: Annotated[TeamStep, EDITABLE] = TeamStep()
    show_content: Annotated[
        bool,
        EDITABLE,
        "Include a message preview in all alerts, and the customer's name in push notifications.",
    ] = False
    morning_email: Annotated[
        bool, EDITABLE, "At opening time, e-mail a list of the customers who wrote after hours."
    ] = True
    language: Annotated[
        str, LANGUAGE, EDITABLE, "Language of alerts to team addresses and group chats."
    ] = "en"
    internal_push: Annotated[
        bool,
        "Allow push services on this machine or in a private network, and http://. Any agent can"
        " then make nodes post to internal addresses.",
    ] = False
    problems: Annotated[
        bool,
        "Alert the admins about lasting problems, such as a failing mailbox, a missing backup or"
        " low disk space.",
    ] = True
    internal_heartbeat: Annotated[
        bool, "Allow ZMQCHAT_HEARTBEAT_URL on this machine or in a private network, and http://."
    ] = False
