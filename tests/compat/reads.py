"""The GET requests of the last release, for comparing their responses."""

import json
import re

from tests.compat.releases import LAST, released

PARAMETERS = {
    "seq": "1",
    "name": "shop",
    "item": "crm",
    "slug": "shipping",
    "mail": "1",
    "mailbox": "trade",
    "id": "draft-answer",
}
# When the stores were written. The 31st has a bot's handover, which only 0.6 counted as an answer
# without `counting`; test_same_day.py compares that with 0.5.
DAYS = "from=2026-12-20&to=2026-12-30"
PERIODS = [DAYS, "from=2026-12-20&to=2026-12-31&counting=team"]
FIGURES = ("conversations", "target", "unanswered", "wait")
QUERIES = {
    "/api/conversations": [f"list={name}" for name in ("waiting", "snoozed", "mine", "all")],
    "/api/letter-defaults": ["mailbox=trade"],
    "/api/numbers": [DAYS],
    "/api/numbers/conversations": [f"{one}&figure={name}" for one in PERIODS for name in FIGURES],
    "/api/numbers/groups": [f"{one}&by={by}" for one in PERIODS for by in ("agent", "channel")],
    "/api/numbers/now": ["", "counting=team"],
    "/api/numbers/overview": PERIODS,
    "/api/ratings": [DAYS],
    "/api/search": ["q=Leuchte", "q=blue"],
}
# They describe the answering node, or need a secret link or an id.
NOT_COMPARED = re.compile(
    r"/api/(cluster|node|socket-check|trace|mail/|password-reset|pictures|files|export)|.*(transcript|Address)"
    r"|.*/(original|html|examples|hook|export)$|/(metrics|livez|readyz)"
)


def released_reads(customers):
    for path, methods in json.loads(released(LAST, "docs/openapi.json"))["paths"].items():
        if "get" in methods and not NOT_COMPARED.match(path):
            for filled in {path.format(user=user, **PARAMETERS) for user in customers}:
                yield from (f"{filled}?{query}" for query in QUERIES.get(path, [""]))
