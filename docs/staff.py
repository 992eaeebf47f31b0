"""An example of onboarding and offboarding. Both are safe to repeat.

    zmqchat token create hr --scope admin
    python docs/staff.py join cara "Cara Diaz" cara@example.com [TEAM ...]
    python docs/staff.py leave cara [SUCCESSOR ...]

See docs/developers/examples.md.
"""

import os
import sys
from typing import Any

from desk_api import RefusalError, call, check_teams, run


def join(user: str, name: str, email: str, teams: list[str]) -> None:
    check_teams(teams)
    accounts = read_accounts()
    if user not in accounts:
        invite(user, name, email)
    elif accounts[user]["disabled"] or accounts[user]["email"].lower() != email.lower():
        sys.exit(f"{user} already exists, and is disabled or has another address")
    else:
        print(user, "already has an account")
    for team in teams:
        call("teams", team, "members", body={"user": user, "member": True})
        print(user, "is a member of", team)


def read_accounts() -> dict[str, Any]:
    return {account["user"]: account for account in call("team", "accounts")["data"]}


def invite(user: str, name: str, email: str) -> None:
    account = {"user": user, "displayName": name, "email": email, "sendEmail": True}
    invitation = call("team", "accounts", body=account)["data"]
    if invitation.get("emailedTo"):
        print("queued the invitation for", email)
    else:
        url = os.environ["ZMQCHAT_URL"].rstrip("/")
        print(f"send this link to {email}: {url}/sign-in#link={invitation['link']}")


def leave(user: str, successors: list[str]) -> None:
    """Disable last: it unassigns the conversations, so a repeat could not hand them over."""
    account = read_accounts().get(user)
    if account is None:
        sys.exit(f"unknown account {user!r}")
    if account["disabled"]:
        print(user, "is already disabled; conversations that were not handed over are unassigned")
        return
    if successors:
        hand_over(user, successors)
    call("team", "accounts", user, body={"disabled": True})
    print("disabled", user)


def hand_over(user: str, successors: list[str]) -> None:
    """The node checks all successors before it moves a conversation."""
    advice = f"{user} can still sign in: repeat the command, or omit the successors"
    handover = {"assignee": user, "scope": "open", "to": successors}
    try:
        result = call("workload", "share-out", body=handover)["data"]
    except (RefusalError, OSError) as error:
        sys.exit(f"{error}\n{advice}")
    print(f"handed over: {sum(result['shares'].values())}, skipped: {result['skipped']}")
    if result["skipped"]:  # they changed during the handover
        sys.exit(advice)


def main(arguments: list[str]) -> None:
    match arguments:
        case ["join", user, name, email, *teams]:
            join(user, name, email, teams)
        case ["leave", user, *successors]:
            leave(user, successors)
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    run(main)
