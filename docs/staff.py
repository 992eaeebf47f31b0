"""An example of onboarding and offboarding. Both are safe to repeat.

    zmqchat token create hr --scope admin
    python docs/staff.py join cara "Cara Diaz" cara@example.com [TEAM ...]
    python docs/staff.py leave cara [SUCCESSOR ...]

See docs/developers/examples.md.
"""

import os
import sys

from desk_api import RefusalError, call


def join(user: str, name: str, email: str, teams: list[str]) -> None:
    check_teams(teams)
    accounts = {account["user"]: account for account in call("team", "accounts")["data"]}
    if user not in accounts:
        invite(user, name, email)
    elif accounts[user]["disabled"] or accounts[user]["email"].lower() != email.lower():
        sys.exit(f"{user} already exists, and is disabled or has another address")
    else:
        print(user, "already has an account")
    for team in teams:
        call("teams", team, "members", body={"user": user, "member": True})
        print(user, "is a member of", team)


def check_teams(teams: list[str]) -> None:
    known = [team["id"] for team in call("teams")["data"]["teams"]]
    for team in teams:
        if team not in known:
            sys.exit(f"unknown team {team!r}; existing teams: {', '.join(known) or 'none'}")


def invite(user: str, name: str, email: str) -> None:
    account = {"user": user, "displayName": name, "email": email, "sendEmail": True}
    invitation = call("team", "accounts", body=account)["data"]
    if invitation.get("emailedTo"):
        print("queued the invitation for", email)
    else:
        url = os.environ["ZMQCHAT_URL"].rstrip("/")
        print(f"send this link to {email}: {url}/sign-in#link={invitation['link']}")


def leave(user: str, successors: list[str]) -> None:
    """Hand over first, since disabling unassigns. Access ends even if the handover fails."""
    try:
        if successors:
            handover = {"assignee": user, "scope": "open", "to": successors}
            result = call("workload", "share-out", body=handover)["data"]
            print(f"handed over: {sum(result['shares'].values())}, skipped: {result['skipped']}")
    finally:
        call("team", "accounts", user, body={"disabled": True})
        print("disabled", user)


if __name__ == "__main__":
    try:
        match sys.argv[1:]:
            case ["join", user, name, email, *teams]:
                join(user, name, email, teams)
            case ["leave", user, *successors]:
                leave(user, successors)
            case _:
                sys.exit(__doc__)
    except RefusalError as refusal:
        sys.exit(str(refusal))
