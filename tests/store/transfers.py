"""Gives conversations to a team."""

from tests.store.outbound.queued_events import ANNA
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Give
from zmqchat.store.db.visibility import Viewer

SALES = Viewer("anna", frozenset({"sales"}))


async def transfer(store, customer, team):
    await store.write(cases.act, customer, Give(ANNA, team=team))
