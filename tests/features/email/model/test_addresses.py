"""Plays random stories of addresses. ``ZMQCHAT_MODEL_SEED`` selects others for the long search."""

import os

import pytest

from tests.features.email.model.addresses import WEIGHTS, AddressStory
from tests.features.email.model.shop import open_shop
from zmqchat.config import Mail
from zmqchat.features.email.answers import channel
from zmqchat.features.email.intake import lookup
from zmqchat.features.privacy import ownership, privacy
from zmqchat.store.channels import routes
from zmqchat.store.messages.delivery_states import Recorded
from zmqchat.store.outbound import answer_mails, former_addresses

pytestmark = pytest.mark.long

FIRST_SEED = 100 * int(os.environ.get("ZMQCHAT_MODEL_SEED", "1"))
SEED = 1


@pytest.fixture(autouse=True)
def answers_leave_at_once(monkeypatch):
    monkeypatch.setattr(channel, "GATHER_MS", 1)


async def play(folder, db, seed):
    async with open_shop(folder, db, mail=Mail(after_s=0)) as shop:
        return await AddressStory(shop, seed).play(120)


@pytest.mark.parametrize("make_db", ["sqlite"], indirect=True)
async def test_mails_and_exports_follow_the_addresses(tmp_path, db):
    assert (await play(tmp_path, db, SEED)).keys() == WEIGHTS.keys()


def keeps_every_route(_real, *_):
    return set()


def forgets_the_change(real, *args):
    return real(*args)._replace(is_former=False)


def does_nothing(_real, *_, **__):
    return Recorded()


def owns_shared_addresses(real, database, names, address=""):
    return real(database, names, address)._replace(addresses=lookup.list_owned(database, names[0]))


def owns_only_threads(real, *args):
    found = real(*args)
    return found if found.proven else found._replace(addresses=[])


def erases_shared_addresses(real, transactions, name, _addresses=()):
    return real(transactions, name, lookup.list_owned(transactions.database, name))


@pytest.mark.large
@pytest.mark.parametrize(
    ("owner", "name", "fault", "problem"),
    [
        (routes, "filter_former", keeps_every_route, "former address|not e-mailed"),
        (lookup, "_read_answered", forgets_the_change, "a former address has changed a chat"),
        (answer_mails, "queue_again", does_nothing, "an answer was not e-mailed"),
        (former_addresses, "undo_reading", does_nothing, "reading has counted|not e-mailed"),
        (ownership, "find", owns_shared_addresses, "an export has another person's data"),
        (ownership, "find", owns_only_threads, "an export is incomplete"),
        (privacy, "identify", erases_shared_addresses, "another person's data is gone"),
    ],
)
@pytest.mark.parametrize("make_db", ["sqlite"], indirect=True)
async def test_a_planted_fault_is_found(tmp_path, db, monkeypatch, owner, name, fault, problem):
    real = getattr(owner, name)
    monkeypatch.setattr(owner, name, lambda *args, **more: fault(real, *args, **more))
    with pytest.raises(AssertionError, match=f"^[^\n]*({problem})"):
        await play(tmp_path, db, SEED)


@pytest.mark.large
@pytest.mark.parametrize("seed", range(FIRST_SEED, FIRST_SEED + 10))
async def test_long_search(tmp_path, db, seed):
    await play(tmp_path, db, seed)
