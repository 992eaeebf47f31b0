"""A declared argument is applied, or refused with its name."""

import json

from tests.support.accounts import ask, data_of, error_of
from tests.web.teams import call, request, start_conversation, two_teams
from tests.web.world import world

CASE, EDIT = "/api/conversations/{}/case", "/api/conversations/{}/messages/1"
LETTER = {"clientId": "1", "mailbox": "support", "to": "ann@example.com"}
FOR_EVERYBODY = [
    (CASE, {"act": "take", "to": "anna"}, "to"),
    (CASE, {"act": "done", "team": ""}, "team"),
    (CASE, {"act": "done", "msg": "Solved"}, "msg"),
    (CASE, {"act": "done", "until": "2030-01-01T00:00:00Z"}, "until"),
    (CASE, {"act": "snooze", "thanks": True}, "thanks"),
    (CASE, {"act": "block", "noAnswerNeeded": True}, "noAnswerNeeded"),
    (CASE, {"act": "done", "spam": True}, "spam"),
    (EDIT, {"act": "withdraw", "msg": "x"}, "msg"),
    ("/api/messages", {"receiver": "x", "msg": "x", "holdIfAnswered": True}, "holdIfAnswered"),
    ("/api/messages/scheduled/1", {"act": "deliver", "final": True}, "final"),
    ("/api/conversations/{}/delivery", {"seqs": [1]}, "seqs"),
    ("/api/teams/sales/members", {"user": "anna", "member": False, "lead": True}, "lead"),
    ("/api/import", {"source": "archive", "timeZone": "Asia/Tokyo"}, "timeZone"),
    ("/api/customers/{}", {"displayName": "Zoe"}, "displayName"),
    ("/api/customers/{}", {"email": "", "ifEmail": ""}, "ifEmail"),
    ("/api/numbers?separator=tab", None, "separator"),
    ("/api/numbers/conversations?assignee=", None, "assignee"),
    ("/api/numbers/conversations?figure=overdue&label=1", None, "label"),
]
FOR_PROGRAMS = [
    (CASE, {"act": "done", "seen": "anna"}, "seen"),
    (CASE, {"act": "block", "seq": 0}, "seq"),
    (EDIT, {"act": "withdraw", "ifVersion": 0}, "ifVersion"),
    ("/api/letters", LETTER | {"replyTo": 1}, "replyTo"),
    ("/api/letters", LETTER | {"forwardedText": ""}, "forwardedText"),
    ("/api/letters", LETTER | {"holdIfAnswered": True}, "holdIfAnswered"),
    ("/api/letter-defaults?mailbox=support&seq=1", None, "seq"),
    ("/api/letter-defaults?mailbox=support&conversation={}", None, "mailbox"),
]


async def test_an_argument_that_cannot_apply_is_refused(tmp_path):
    async with world(tmp_path) as here:
        user = here["ann"].user
        data_of(await ask(f"{here.url}/api/messages", here["ann"], {"msg": "A question"}))
        for who, cases in (("root", FOR_EVERYBODY), ("faq", FOR_PROGRAMS)):
            for path, body, field in cases:
                response = await request(here, who, path.format(user), body)
                assert error_of(response) == (400, "bad_argument"), (path, body)
                refusal = json.loads(response.body)
                assert (refusal["field"], refusal["reason"]) == (field, "not_applicable")
        # The desk sends what it shows with every action.
        shown = {"seen": "anna", "seq": 1, "seenTime": "2030-01-01T00:00:00Z", "spam": False}
        await call(here, "root", CASE.format(user), {"act": "urgent", **shown})


async def test_every_list_applies_every_filter(tmp_path):
    async with two_teams(tmp_path) as here:
        await start_conversation(here, "ben", "sales")
        ben = here["ben"].user
        matching = ("team=sales", "assignee=root", "channel=chat", f"only={ben}")
        others = (
            "team=",
            "assignee=",
            "channel=email",
            "only=x",
            "conversation=x",
            "contact=a@b.c",
        )

        async def check(*lists):
            for view in lists:
                for query in (*matching, f"conversation={ben}", *others):
                    rows = await call(here, "root", f"/api/conversations?{view}&{query}")
                    assert len(rows) == (query not in others), (view, query)

        await call(here, "root", CASE.format(ben), {"act": "take"})
        await check("list=all", "list=waiting", "list=mine", "order=queue")
        await call(here, "root", CASE.format(ben), {"act": "snooze", "seq": 1})
        await check("list=snoozed", "order=wake")
