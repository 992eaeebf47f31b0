"""The GET requests of the last release, for comparing their responses."""

import json
import re

from tests.compat.intended import ROUTES
from tests.support.releases import released

PARAMETERS = {
    "seq": "1",
    "name": "shop",
    "item": "crm",
    "slug": "shipping",
    "mail": "1",
    "mailbox": "trade",
    "id": "draft-answer",
}
DAYS = "from=2026-12-20&to=2027-01-09"  # when the stores were written
FIGURES = ("conversations", "unanswered", "wait", "target")
QUERIES = {
    "/api/conversations": [
        *(f"list={name}" for name in ("waiting", "snoozed", "mine", "all")),
        "filter=status:blocked",
    ],
    "/api/customers/{user}": ["", "record=1"],
    "/api/letter-defaults": ["mailbox=trade"],
    "/api/notifications": ["", "grouped=1"],
    "/api/numbers": [DAYS],
    "/api/numbers/conversations": [f"{DAYS}&figure={name}" for name in FIGURES],
    "/api/numbers/groups": [f"{DAYS}&by={by}" for by in ("agent", "channel")],
    "/api/numbers/overview": [DAYS],
    "/api/ratings": [DAYS],
    "/api/search": ["q=Leuchte", "q=blue"],
}
# They describe the answering node, or need a secret link or an id.
NOT_COMPARED = re.compile(
    r"/api/(cluster|node|socket-check|trace|mail/|password-reset|pictures|files|export)|.*(transcript|Address)"
    r"|.*/(original|html|examples|hook|export)$|/(metrics|livez|readyz)"
)


def released_reads(customers):
    for path, methods in json.loads(released("docs/openapi.json"))["paths"].items():
        if "get" in methods and path not in ROUTES and not NOT_COMPARED.match(path):
            for filled in {path.format(user=user, **PARAMETERS) for user in customers}:
                yield from (f"{filled}?{query}" for query in QUERIES.get(path, [""]))
