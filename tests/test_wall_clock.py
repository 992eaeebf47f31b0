"""The cluster goes by the database's clock, `Store.time`. Few places may read the machine's."""

import ast
from pathlib import Path

import pytest

PACKAGE = Path(__file__).parents[1] / "zmqchat"

# Files and folders, by their reason.
ALLOWED = {
    "it is the database's clock with SQLite, and shows the skew with a server": (
        "store/database.py",
        "store/db/clock.py",
        "store/db/dialects/sqlite_sql.py",
        "store/migrations/__init__.py",
        "cli/diagnosis/checks.py",
    ),
    "the status reports a jump of this machine's clock": (
        "web/monitoring/node_status.py",
        "web/monitoring/outages.py",
    ),
    "an outside party checks a signature or a date against its own clock": (
        "features/alerts/push.py",
        "features/api_channel/messenger.py",
        "features/email/mailboxes/round_trip.py",
        "features/orders/shop.py",
        "outbound/mail/templates.py",
        "outbound/webhooks.py",
        "web/auth/sso/probe.py",
    ),
    "it judges a date that an outside party wrote": (
        "features/importing/sources/remote/transport.py",
        "features/importing/sources/tutorial/source.py",
        "outbound/http_messages.py",
    ),
    "certificates are files of this machine, and TLS goes by its clock": (
        "cli/server/setup.py",
        "web/certificates/",
        "web/server/tls.py",
    ),
    "it dates this machine's logs and files, or judges their age": (
        "cli/daily_backup.py",
        "cli/diagnosis/backup_checks.py",
        "cli/diagnosis/bundle.py",
        "cli/server/backup_run.py",
        "cli/server/backups.py",
        "cli/server/restic/",
        "log.py",
        "store/db/dialects/sqlite_rescue.py",
    ),
    "the command must work without the database": (
        "cli/diagnosis/nodes.py",
        "cli/diagnosis/ops.py",
        "features/backup/secret.py",
    ),
    "it runs outside the cluster": ("client/", "demo/"),
}

_READERS = {"time.time", "time.time_ns", "datetime.now", "datetime.utcnow", "date.today", "wall_ms"}
# These read the clock unless they get more than this many arguments.
_DEFAULTING = {"time.gmtime": 0, "time.localtime": 0, "time.strftime": 1, "formatdate": 0}


def is_named(node: ast.AST, name: str) -> bool:
    return isinstance(node, ast.Name | ast.Attribute) and f".{ast.unparse(node)}".endswith(
        f".{name}"
    )


def reads_wall_clock(source: str) -> bool:
    if not any(name in source for name in (*_READERS, *_DEFAULTING, "from time import")):
        return False  # parsing is slow
    for node in ast.walk(ast.parse(source)):
        match node:
            case ast.ImportFrom(module="time", names=names):
                if any(f"time.{one.name}" in {*_READERS, *_DEFAULTING} for one in names):
                    return True
            case ast.Call(func=function, args=args):
                if any(len(args) <= n and is_named(function, f) for f, n in _DEFAULTING.items()):
                    return True
            case ast.Name(id=last) | ast.Attribute(attr=last):
                if any(name.endswith(last) and is_named(node, name) for name in _READERS):
                    return True
    return False


def test_only_listed_places_read_the_wall_clock() -> None:
    files = {file.relative_to(PACKAGE).as_posix(): file for file in PACKAGE.rglob("*.py")}
    readers = [name for name, file in files.items() if reads_wall_clock(file.read_text())]
    places = tuple(place for group in ALLOWED.values() for place in group)
    unlisted = [name for name in readers if not name.startswith(places)]
    assert not unlisted, "use store.time.now_ms(), or time.monotonic() for a duration"
    unused = [place for place in places if not any(name.startswith(place) for name in readers)]
    assert not unused, "remove these from ALLOWED"


@pytest.mark.parametrize(
    ("source", "is_found"),
    [
        ("now = time.time", True),
        ("from time import time_ns", True),
        ("datetime.datetime.now(UTC)", True),
        ("time.strftime('%Y')", True),
        ("time.strftime('%Y', time.gmtime(at_s))", False),
        ("datetime.time()", False),
        ("from time import monotonic", False),
    ],
)
def test_a_read_is_recognized(source: str, is_found: bool) -> None:
    assert reads_wall_clock(source) is is_found
