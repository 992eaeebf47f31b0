"""An agent's request about a conversation visits a thread once, and still obeys her rights."""

import json

from tests.support.accounts import error_of
from tests.web.teams import call, request, two_teams, write_to
from zmqchat.store.accounts import teams
from zmqchat.store.db import threads
from zmqchat.store.db.read_order import current_requester
from zmqchat.web.api.original_api import HistoryHandler

HISTORY, DETAILS = "/chatMsg/getHistoryChat/{}", "/api/customers/{}?person=1"
CASE = "/api/conversations/{}"
PARTS = ("entries", "delivery", "scheduled", "person", "mails", "own-messages")
NOT_FOUND = (404, "not_found")


async def test_the_token_the_access_and_the_data_share_one_visit(tmp_path, monkeypatch):
    visits, run_in_pool = [], threads.run_in_pool

    def count(pool, work):
        visits.append(current_requester())
        return run_in_pool(pool, work)

    monkeypatch.setattr(threads, "run_in_pool", count)
    async with two_teams(tmp_path) as here:
        name = await write_to(here, "ann", "sales")
        for path in (HISTORY, DETAILS, CASE, *(f"{CASE}/{part}" for part in PARTS)):
            visits.clear()
            await call(here, "anna", path.format(name))
            assert len(list(filter(None, visits))) == 1, path
            assert error_of(await request(here, "sam", path.format(name))) == NOT_FOUND


async def test_a_response_includes_those_of_its_neighbours(tmp_path):
    async with two_teams(tmp_path) as here:
        name = await write_to(here, "ann", "sales")
        for path, field, own_path in (
            (HISTORY, "marks", CASE),
            (f"{CASE}/entries", "scheduled", f"{CASE}/scheduled"),
            (DETAILS, "person", f"{CASE}/person"),
        ):
            response = await request(here, "anna", path.format(name))
            own = await call(here, "anna", own_path.format(name))
            assert json.loads(response.body)[field] == own


async def test_what_was_read_with_outdated_rights_is_not_returned(tmp_path, monkeypatch):
    """Another node has removed Anna from her team, and this one learns it from her token."""
    read_data, early = HistoryHandler.read_data, []

    def record(*arguments):
        early.append(read_data(*arguments))
        return early[-1]

    monkeypatch.setattr(HistoryHandler, "read_data", record)
    async with two_teams(tmp_path) as here:
        name = await write_to(here, "ann", "sales")
        await here.node.services.store.write(teams.set_member, "sales", "anna", member=False)
        assert error_of(await request(here, "anna", HISTORY.format(name))) == NOT_FOUND
        assert early
