"""An example request for each REST operation, and who may make it."""

from tests.web.world import (
    World,
)
from zmqchat.store import models
from zmqchat.store.db.transactions import open_database
from zmqchat.web.rest.operations import HEX_ID, PARAMETER

OPEN = (200,) * 9
ANY_KNOWN = (401, 200, 200, 200, 200, 200, 200, 401, 401)
OWN = (401, 200, 403, 403, 403, 403, 403, 401, 401)  # ann's, or with AGENTS_TOO an agent's as well
AGENTS_TOO = (401, 200, 403, 403, 200, 200, 200, 401, 401)
AGENTS = (401, 403, 403, 403, 200, 200, 200, 401, 401)
ADMINS = (401, 403, 403, 403, 403, 403, 200, 401, 401)
NO_COLLEAGUE = (401, 403, 403, 403, 403, 403, 404, 401, 401)
OPTIONAL_AUTH = (200, 200, 200, 200, 200, 200, 200, 401, 401)
# Sample requests with their exact statuses: path ({} is ann's name), POST body, statuses.
# A new operation needs no row here: `test_declared_access_is_enforced` covers it.
EXAMPLES: list[tuple[str, object, tuple[int, ...]]] = [
    ("getWebSocketAddress/{}", None, OWN),
    ("getHistoryChat/{}", None, AGENTS_TOO),
    ("getUserList", None, AGENTS),
    ("/api/online", None, AGENTS),
    ("/api/conversation-count", None, AGENTS),
    ("/api/conversations", None, AGENTS),
    ("/api/search?q=hello", None, AGENTS),
    ("/api/team", None, AGENTS),
    ("/api/numbers?zone=Asia/Shanghai", None, ADMINS),
    ("/api/team/accounts", None, ADMINS),
    # Ann is a customer, not a team member.
    *((f"/api/team/accounts/{{}}{rest}", {}, NO_COLLEAGUE) for rest in ("", "/link")),
    ("/api/replies", {"name": "x", "texts": {"en": "Hi."}, "insteadOf": "x"}, AGENTS),
    # Ann has no conversation yet.
    (
        "/api/conversations/{}/case",
        {"act": "take"},
        tuple(404 if s == 200 else s for s in AGENTS),
    ),
    ("/api/conversations/{}/entries", None, AGENTS),
    ("/api/conversations/{}/scheduled", None, AGENTS),
    ("/api/conversations/{}", None, AGENTS_TOO),
    ("/api/customers/{}", None, AGENTS),
    ("/api/customers/{}", {"email": "ann@example.com"}, AGENTS_TOO),
    # Only the team may send a JSON file.
    ("/api/files/{}", {}, (401, 415, 403, 403, 200, 200, 200, 401, 401)),
    (
        "/api/files/{}/" + "0" * 32,
        None,
        tuple(404 if s == 200 else s for s in AGENTS_TOO),
    ),
    ("/api/announcements", {"text": "hi", "to": "agents"}, ADMINS),
    # Agents must name a receiver.
    (
        "/api/messages",
        {"msg": "hi"},
        (401, 200, 200, 200, 400, 400, 400, 401, 401),
    ),
    ("/api/messages/scheduled", None, ANY_KNOWN),
    (
        "/api/messages/scheduled/c1",
        {"act": "cancel"},
        ANY_KNOWN,
    ),
    ("/api/trace/{}/1", None, ADMINS),
    ("/livez", None, OPEN),
    ("/api/node", None, ADMINS),
    ("/api/node/sessions", None, ADMINS),
    ("/api/node/drain", {}, ADMINS),
    ("/api/cluster", None, ADMINS),
    ("/api/cluster/sessions", {"user": "nobody"}, ADMINS),
    ("/api/cluster/drain", {"node": "n1"}, ADMINS),
    ("/readyz", None, OPTIONAL_AUTH),
    ("/metrics", None, ADMINS),
    ("/api/me", None, ANY_KNOWN),
    ("/api/public-profile?agent=Anna", None, ANY_KNOWN),
    ("/api/sign-in", {"name": "x", "password": "y"}, (401,) * 9),
    (
        "/api/identity",
        {"displayName": "Zoé"},
        (200, 200, 200, 403, 403, 403, 403, 401, 401),
    ),
    ("/api/visitor-cookie", {"act": "use"}, OPEN),
    ("/api/mail/stop?token=x", {}, (401,) * 9),
    ("/api/sign-out", {}, OPTIONAL_AUTH),  # last, since it revokes the cookies
]


def sample_path(operation, user):
    hex_ids = {name: "0" * 32 for name, pattern in operation.params.items() if pattern == HEX_ID}
    values = {"user": user, **hex_ids}
    return PARAMETER.sub(lambda match: values.get(match[1], "1"), operation.path)


def rows_of(here: World) -> dict[str, int]:
    """Count the rows of each table, except the audit log and the search index."""
    with open_database(here.database) as transactions, transactions.database.connection_context():
        by_themselves = {
            "audit",
            "search_mark",
            "search_text",
            "user_word",
            "details_word",
            "note_word",
            "details_field",
            "record_field",
        }
        tables = [m for m in models.tables() if m._meta.table_name not in by_themselves]
        return {
            model._meta.table_name: model.select().bind(transactions.database).count()
            for model in tables
        }
