"""Correcting an address ends the access that came from its links, but not the customer's own."""

import time

import pytest

from tests.support.accounts import (
    Person,
    address_for,
    ask,
    bearer,
    connected,
    cookie_of,
    data_of,
    error_of,
)
from tests.web.api.posting import post
from tests.web.auth.links import RIGHT, TYPO, get_identity, has_access, link_to, set_address
from tests.web.world import close_code, vouched, world
from zmqchat.errors import CloseCode, Refused
from zmqchat.features.privacy import account_data
from zmqchat.protocol.client_events import Key
from zmqchat.protocol.tokens import VISITOR_TTL_S, LinkAccess, Purpose
from zmqchat.store.accounts import link_access
from zmqchat.store.db.transactions import open_database
from zmqchat.store.models import UserTable


@pytest.mark.parametrize(
    ("caller", "address", "fields"),
    [("ann", RIGHT, {}), ("ann", "", {}), ("anna", RIGHT, {"edit": True}), ("faq", RIGHT, {})],
    ids=["corrected", "removed", "edited", "by a bot"],
)
async def test_a_correction_ends_all_that_came_from_a_link(tmp_path, caller, address, fields):
    async with world(tmp_path) as here:
        ann, cookies = here["ann"], f"{here.url}/api/visitor-cookie"
        authenticator = here.node.services.access.authenticator
        await set_address(here, ann, TYPO)
        link = link_to(here, TYPO)
        stranger = await get_identity(here, link)
        derived = [
            await get_identity(here, body, stranger) for body in ({}, {"displayName": "X"}, link)
        ]
        kept = await ask(cookies, stranger, {"act": "keep"})
        browser = Person(ann.user, {"Cookie": cookie_of(kept)})
        derived.append(
            bearer(ann.user, data_of(await ask(cookies, browser, {"act": "use"}))["token"])
        )
        token = stranger.headers["Authorization"].removeprefix("Bearer ")
        identity = await authenticator.verify_account(
            authenticator.read_token(Purpose.IDENTITY, token)
        )
        file_token = authenticator.make_file_token(identity, "f1")
        unused_address = await address_for(here.url, stranger)
        socket = await connected(here.url, stranger)
        await set_address(here, ann, TYPO.upper())  # the same address
        assert await has_access(here, stranger)

        await set_address(here, here[caller], address, **fields)
        await socket.ended()
        assert socket.close_code == CloseCode.UNKNOWN
        assert socket.of(Key.ERASED) == []
        assert await close_code(ann.user, unused_address) == CloseCode.UNKNOWN
        assert not any([await has_access(here, one) for one in (stranger, *derived)])
        assert data_of(await ask(cookies, browser, {"act": "use"})) is None
        with pytest.raises(Refused, match="has ended"):
            await authenticator.identify_file_token(file_token, "f1")
        assert await has_access(here, ann)


async def test_only_links_to_the_new_address_work(tmp_path):
    async with world(tmp_path) as here:
        await set_address(here, here["ann"], TYPO)
        await set_address(here, here["ann"], RIGHT)
        late = await ask(f"{here.url}/api/identity", body=link_to(here, TYPO))
        assert error_of(late) == (401, "unauthenticated")
        phone = await get_identity(here, link_to(here, RIGHT))
        assert await has_access(here, phone)
        await connected(here.url, phone)


async def test_the_browser_that_changes_the_address_keeps_its_token_and_socket(tmp_path):
    async with world(tmp_path) as here:
        await set_address(here, here["ann"], TYPO)
        phone, other = [await get_identity(here, link_to(here, TYPO)) for _ in range(2)]
        socket = await connected(here.url, phone)
        for address in (RIGHT, RIGHT, "ann@work.example"):  # a repeat, and a second change
            await set_address(here, phone, address)
        renewed = await get_identity(here, {}, phone)
        assert [await has_access(here, one) for one in (phone, renewed)] == [True, True]
        assert not await has_access(here, other)
        await here.node.services.chat.revocation._recheck()
        await socket.send({"key": Key.PING, "data": {}})
        await socket.wait_for(Key.PING)

        await set_address(here, here["ann"], RIGHT)  # it may have been the stranger's browser
        await socket.ended()
        assert [await has_access(here, one) for one in (phone, renewed)] == [False, False]


async def test_a_link_never_replaces_the_customers_own_identity(tmp_path):
    async with world(tmp_path) as here:
        await set_address(here, here["ann"], TYPO)
        own, bens = [
            await get_identity(here, link_to(here, TYPO), here[one]) for one in ("ann", "ben")
        ]
        await set_address(here, here["anna"], RIGHT, edit=True)
        assert [await has_access(here, one) for one in (own, bens)] == [True, False]


async def test_a_site_ends_the_access_with_a_new_address(tmp_path):
    async with world(tmp_path) as here:
        url, expiry_s = f"{here.url}/api/customers/shop:42", time.time() + 200
        zoe = await get_identity(here, vouched(exp=expiry_s))
        data_of(await post(url, zoe, vouched(exp=expiry_s, email=TYPO)))
        stranger = await get_identity(here, link_to(here, TYPO, zoe.user))
        data_of(await post(url, zoe, vouched(exp=expiry_s, email=RIGHT)))
        assert [await has_access(here, one) for one in (zoe, stranger)] == [True, False]


def test_ended_access_stays_ended_whatever_the_clock_says(db):
    with open_database(db.url) as transactions, transactions.write():
        database = transactions.database
        first = link_access.make(database, "v-1")  # retention has deleted the account
        link_access.end(transactions, 5000, "v-1")
        second = link_access.make(database, "v-1")
        assert not link_access.read(database, "v-1").covers(second)
        link_access.end(transactions, 1000, "v-1", keep=first)  # a request that was overtaken
        ended = link_access.read(database, "v-1")
    assert [ended.covers(one) for one in (first, second, None)] == [True, True, False]
    assert not ended.covers(LinkAccess("later", ended.at_ms))


def test_retention_keeps_an_account_until_its_ended_identities_have_expired(db):
    with open_database(db.url) as transactions, transactions.write():
        link_access.end(transactions, 5000, "v-1")
        expired = [
            UserTable.select()
            .where(account_data._is_idle_customer(cutoff_ms))
            .count(transactions.database)
            for cutoff_ms in (6000, 6000 + VISITOR_TTL_S * 1000)
        ]
    assert expired == [0, 1]


@pytest.mark.parametrize(("caller", "fields"), [("ann", {}), ("anna", {"edit": True})])
async def test_a_new_address_ends_the_access_of_who_removed_the_old_one(tmp_path, caller, fields):
    async with world(tmp_path) as here:
        await set_address(here, here["ann"], TYPO)
        stranger = await get_identity(here, link_to(here, TYPO))
        await set_address(here, stranger, "")
        socket = await connected(here.url, stranger)
        await set_address(here, here[caller], RIGHT, **fields)
        assert [await has_access(here, one) for one in (here["ann"], stranger)] == [True, False]
        await socket.ended()
