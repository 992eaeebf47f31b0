"""Login epochs, and the latest login of each user who is limited to one session.

A *login* is a page's claim to be its user's only session. Its *epoch* is a number that increases
with each login of that user. Within a batch, all messages count as older than the new logins.
"""

from collections import Counter
from collections.abc import Collection, Iterable, Mapping, Sequence

from zmqchat.store.db.dialects.base import Cursor, Database, NewLogin, Statements
from zmqchat.store.db.paging import batched
from zmqchat.store.db.queue import LoginJob
from zmqchat.store.db.records import Login
from zmqchat.store.models import LoginTable, fetch_rows


def lock_latest(cursor: Cursor, statements: Statements, users: Iterable[str]) -> dict[str, Login]:
    """Read the newest logins of users, and lock them until the end of the transaction."""
    names = sorted(set(users))
    return {login.user: login for login in statements.lock_logins(cursor, names)} if names else {}


def assign_epochs(
    cursor: Cursor, statements: Statements, jobs: Sequence[LoginJob], previous: Mapping[str, Login]
) -> list[Login]:
    """Process logins in order, and return the result of `Store.log_in` for each.

    ``previous`` holds the latest earlier logins, and must cover every user who is reconnecting.
    """
    sessions = {user: login.session for user, login in previous.items()}
    granted = []
    for job in jobs:
        if job.continues and sessions.get(job.user, job.session) != job.session:
            continue  # a reconnecting session must not displace a newer one
        sessions[job.user] = job.session
        granted.append(job)
    rows = [NewLogin(job.user, job.session, job.node, job.incarnation) for job in granted]
    statements.log_in(cursor, sorted(rows, key=lambda row: row.user))
    stored = lock_latest(cursor, statements, (job.user for job in jobs))
    # The stored epoch belongs to the user's last login. Derive the earlier epochs from it.
    later_logins: Counter[str] = Counter()
    epochs = {}
    for job in reversed(granted):
        epochs[id(job)] = stored[job.user].epoch - later_logins[job.user]
        later_logins[job.user] += 1
    return [
        Login(job.user, epochs[id(job)], job.session, job.node)
        if id(job) in epochs
        else stored[job.user]
        for job in jobs
    ]


def read_latest(database: Database, users: Collection[str]) -> list[Login]:
    """Return the newest logins of these users; only single-session logins are stored."""
    logins: list[Login] = []
    for batch in batched(users):
        query = LoginTable.select(*_LOGIN_COLUMNS).where(LoginTable.user.in_(batch))
        logins += [Login(*row) for row in fetch_rows(database, query)]
    return logins


_LOGIN_COLUMNS = (LoginTable.user, LoginTable.login_epoch, LoginTable.session, LoginTable.node)
