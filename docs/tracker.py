"""An example that opens a GitHub issue for a bug's label, and notifies its reporters of the fix.

    zmqchat token create tracker --scope send --display-name "Acme Support"
    python docs/tracker.py listen 9003   # always: the webhook event `case`
    python docs/tracker.py notify        # every few minutes

It also needs TRACKER_URL and TRACKER_TOKEN; see docs/developers/examples.md.
"""

import contextlib
import itertools
import json
import os
import sqlite3
import sys
from collections.abc import Iterator
from typing import Any
from urllib.request import Request, urlopen

from desk_api import TIMEOUT_S, RefusalError, call, listen, parse_port, run

LABEL_PREFIX = "BUG-"
NOTICE = "The problem that you reported is fixed. Thank you for letting us know!"
ISSUE_LABEL = "zmqchat"  # outsiders cannot set it, so their issues are never mistaken for ours
# A customer who is skipped for such a cause may be reachable later, as after her next message.
PASSING_CAUSES = {"channel_off", "no_recipient", "no_such_address", "quota_used", "window_closed"}
SCHEMA = """
    PRAGMA secure_delete = ON;
    CREATE TABLE IF NOT EXISTS issue (label INTEGER PRIMARY KEY, number INTEGER);
    CREATE TABLE IF NOT EXISTS reporter (
        conversation TEXT, label INTEGER, is_notified DEFAULT 0, PRIMARY KEY (conversation, label)
    );
"""


def call_tracker(path: str, body: object = None) -> Any:
    data = None if body is None else json.dumps(body).encode()
    url = f"{os.environ['TRACKER_URL'].rstrip('/')}/{path}"
    request = Request(url, data, {"Content-Type": "application/json"})  # noqa: S310 - your own URL
    request.add_unredirected_header("Authorization", f"Bearer {os.environ['TRACKER_TOKEN']}")
    with urlopen(request, timeout=TIMEOUT_S) as response:  # noqa: S310
        return json.load(response)


def make_marker(label: dict[str, Any]) -> str:
    return f"<!-- zmqchat label {label['id']} -->"


def find_issue(label: dict[str, Any]) -> Any:
    """Return the issue that an earlier attempt has created, if its response was lost."""
    query = f"issues?state=all&labels={ISSUE_LABEL}&per_page=100"
    pages = (call_tracker(f"{query}&page={page}") for page in itertools.count(1))
    issues = itertools.chain.from_iterable(itertools.takewhile(bool, pages))
    return next((one for one in issues if make_marker(label) in (one["body"] or "")), None)


def create_issue(label: dict[str, Any]) -> Any:
    link = f"{os.environ['ZMQCHAT_URL'].rstrip('/')}/desk#list=all&label={label['id']}"
    text = f"[Customers have reported this]({link}). Completing this issue notifies them."
    body = f"{text}\n\n{make_marker(label)}"
    return call_tracker("issues", {"title": label["name"], "body": body, "labels": [ISSUE_LABEL]})


def is_fixed(number: int) -> bool:
    issue = call_tracker(f"issues/{number}")
    return (issue["state"], issue.get("state_reason")) == ("closed", "completed")


@contextlib.contextmanager
def transaction() -> Iterator[sqlite3.Connection]:
    """Only one runs at a time, so that simultaneous events create one issue."""
    with contextlib.closing(sqlite3.connect("tracker.db", timeout=60)) as database, database:
        database.executescript(SCHEMA)
        database.execute("BEGIN IMMEDIATE")
        yield database


def handle(event: dict[str, Any]) -> None:
    if event["kind"] != "case":
        return
    customer = event["conversation"]
    with transaction() as database:
        known = {label for (label,) in database.execute("SELECT label FROM issue")}
        for label in event["labels"]:
            if label["id"] not in known and label["name"].startswith(LABEL_PREFIX):
                issue = find_issue(label) or create_issue(label)
                database.execute("INSERT INTO issue VALUES (?, ?)", [label["id"], issue["number"]])
                known.add(label["id"])
        # The event has all labels of the conversation, so a missing one was removed.
        sql = "DELETE FROM reporter WHERE conversation = ? AND NOT is_notified"
        database.execute(sql, [customer])
        rows = [(customer, label["id"]) for label in event["labels"] if label["id"] in known]
        database.executemany("INSERT OR IGNORE INTO reporter VALUES (?, ?, 0)", rows)


def notify(customer: str, label: int) -> str | None:
    """Send the notice; return the cause if the customer was skipped."""
    # With one client id, a person gets it once: from any conversation, and after a crash too.
    body = {"clientId": f"fixed-{label}", "messages": [{"conversation": customer, "msg": NOTICE}]}
    (result,) = call("notices", body=body)["data"]
    skipped: str | None = result["skipped"]
    print(f"skipped {customer}: {skipped}" if skipped else f"notified {customer}")
    return skipped


def notify_reporters(label: int) -> Iterator[str]:
    """Notify the reporters of a fixed bug, and yield the failures."""
    with transaction() as database:
        sql = "SELECT conversation FROM reporter WHERE label = ? AND NOT is_notified"
        customers = [name for (name,) in database.execute(sql, [label])]
    for customer in customers:
        try:
            skipped = notify(customer, label)
        except RefusalError as refusal:
            yield f"{customer}: {refusal}"
            continue
        with transaction() as database:
            if skipped == "not_found":
                database.execute("DELETE FROM reporter WHERE conversation = ?", [customer])
            elif skipped not in PASSING_CAUSES:
                database.execute("REPLACE INTO reporter VALUES (?, ?, 1)", [customer, label])


def notify_all() -> None:
    with transaction() as database:
        sql = "SELECT DISTINCT issue.* FROM issue JOIN reporter USING (label) WHERE NOT is_notified"
        issues = database.execute(sql).fetchall()
    failures: list[str] = []
    for label, number in issues:
        try:
            if is_fixed(number):
                failures += notify_reporters(label)
        except OSError as error:
            failures.append(f"issue {number}: {error}")
    if failures:
        sys.exit("\n".join(failures))


def check_tracker() -> None:
    if not os.environ.get("TRACKER_URL", "").startswith(("https://", "http://")):
        sys.exit("TRACKER_URL: expected an address such as https://api.github.com/repos/acme/app")
    if not os.environ.get("TRACKER_TOKEN"):
        sys.exit("TRACKER_TOKEN: expected a token")


def main(arguments: list[str]) -> None:
    os.umask(0o077)  # tracker.db names customers
    match arguments:
        case ["listen", port]:
            check_tracker()
            listen(parse_port(port), handle)
        case ["notify"]:
            check_tracker()
            notify_all()
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    run(main)
