"""An example of triage: it routes, prioritises and labels questions by their words.

    zmqchat token create triage --scope read --scope organise
    python docs/triage.py 9001

It needs the webhook event `message`; see docs/developers/examples.md.
"""

import sys
from typing import Any, NamedTuple

from desk_api import RefusalError, call, check_teams, listen, parse_port, run


class Rule(NamedTuple):
    """What happens to a question that contains a word."""

    word: str
    team: str  # its id
    label: str
    is_urgent: bool = False


RULES = [
    Rule("chargeback", team="billing", label="Chargeback", is_urgent=True),
    Rule("invoice", team="billing", label="Invoice"),
]


def choose_rule(text: str) -> Rule | None:
    return next((rule for rule in RULES if rule.word.casefold() in text.casefold()), None)


def is_unattended(case: dict[str, Any] | None, entries: list[dict[str, Any]]) -> bool:
    """Whether the customer waits, and no colleague has the case or has acted during this wait."""
    if not case or not case["waitingSince"] or case["assignee"]:
        return False
    authors = {entry["author"] for entry in entries if entry["createTime"] >= case["waitingSince"]}
    return authors <= {"", call("me")["data"]["user"]}


def apply_rule(rule: Rule, customer: str, event_id: str) -> None:
    response = call("conversations", customer, "entries")
    case = response["case"]
    if not is_unattended(case, response["data"]):  # an event can be a day late
        return
    actions = []
    if case.get("team") != rule.team:
        actions.append({"act": "give", "team": rule.team})
    if rule.is_urgent and not case.get("urgent"):
        actions.append({"act": "urgent"})
    for action in actions:
        guards = {"version": case["version"], "clientId": f"{event_id}-{action['act']}"}
        case = call("conversations", customer, "case", body=action | guards)["data"]["case"]
    label = call("labels", body={"name": rule.label})["data"]
    call("conversations", customer, "labels", body={"add": [label["id"]]})


def handle(event: dict[str, Any]) -> None:
    customer = event["conversation"]
    if event["kind"] != "message" or event["message"]["sender"] != customer:
        return
    if (rule := choose_rule(event["message"]["msg"])) is None:
        return
    try:
        apply_rule(rule, customer, event["id"])
    except RefusalError as refusal:
        # Repeating these would fail again, and hold up the conversation's later events.
        if (
            refusal.code not in ("taken", "not_found", "erased")
            and refusal.reason != "case_changed"
        ):
            raise
        print(f"skipped {customer}: {refusal}", file=sys.stderr)


def main(arguments: list[str]) -> None:
    if len(arguments) != 1:
        sys.exit(__doc__)
    port = parse_port(arguments[0])
    check_teams([rule.team for rule in RULES])
    listen(port, handle)


if __name__ == "__main__":
    run(main)
