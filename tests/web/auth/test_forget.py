"""*Forget* ends a visitor's access everywhere, and *This isn't my conversation* only the links'."""

import time

import pytest

from tests.support.accounts import Person, address_for, ask, connected, cookie_of, data_of, error_of
from tests.web.api.posting import post
from tests.web.auth.links import (
    RIGHT,
    TYPO,
    get_identity,
    has_access,
    link_to,
    set_address,
)
from tests.web.world import close_code, vouched, world
from zmqchat.errors import CloseCode
from zmqchat.protocol.client_events import Key
from zmqchat.protocol.tokens import LinkAccess
from zmqchat.store.accounts import accounts
from zmqchat.store.outbound import former_addresses

ENDED = (401, "unauthenticated")


async def forget(here, caller, user=None, **body):
    return await post(f"{here.url}/api/customers/{user or caller.user}/forget", caller, body)


async def read_address(here, user):
    return data_of(await ask(f"{here.url}/api/customers/{user}", here["anna"])).get("addresses", [])


@pytest.mark.parametrize("is_behind_link", [False, True])
async def test_forget_ends_every_identity_socket_and_link_of_a_visitor(tmp_path, is_behind_link):
    async with world(tmp_path) as here:
        ann, cookies = here["ann"], f"{here.url}/api/visitor-cookie"
        await set_address(here, ann, RIGHT)
        link = link_to(here, RIGHT)
        phone, renewed = await get_identity(here, link), await get_identity(here, {}, ann)
        browser = Person(ann.user, {"Cookie": cookie_of(await ask(cookies, ann, {"act": "keep"}))})
        unused_address = await address_for(here.url, ann)
        caller = phone if is_behind_link else ann
        socket = await connected(here.url, ann if is_behind_link else phone)

        data_of(await forget(here, caller))
        await socket.ended()
        assert (socket.close_code, socket.of(Key.ERASED)) == (CloseCode.UNKNOWN, [])
        assert await close_code(ann.user, unused_address) == CloseCode.UNKNOWN
        assert not any([await has_access(here, one) for one in (ann, phone, renewed)])
        assert data_of(await ask(cookies, browser, {"act": "use"})) is None
        assert error_of(await ask(f"{here.url}/api/identity", body=link)) == ENDED
        assert error_of(await forget(here, caller)) == ENDED  # the repeat after a lost response
        assert [one["address"] for one in await read_address(here, ann.user)] == [RIGHT]
        assert await has_access(here, here["ben"])

        await set_address(here, here["anna"], TYPO, edit=True)  # this revives nothing
        assert not await has_access(here, ann)


async def test_a_site_user_ends_her_links_and_no_device(tmp_path):
    async with world(tmp_path) as here:
        token = vouched(exp=time.time() + 200, email=RIGHT)
        zoe = await get_identity(here, token)
        data_of(await post(f"{here.url}/api/customers/{zoe.user}", zoe, token))
        link = link_to(here, RIGHT, zoe.user)
        phone, library = [await get_identity(here, link) for _ in range(2)]
        data_of(await forget(here, library))
        assert error_of(await ask(f"{here.url}/api/identity", body=link)) == ENDED
        assert [await has_access(here, one) for one in (zoe, phone)] == [True, True]

        data_of(await forget(here, phone, notMine=True))
        assert await read_address(here, zoe.user) == []
        assert [await has_access(here, one) for one in (zoe, library)] == [True, False]


async def test_a_stranger_removes_the_address_and_does_not_lock_the_customer_out(tmp_path):
    async with world(tmp_path) as here:
        ann = here["ann"]
        await set_address(here, ann, TYPO, said={"email": TYPO.upper()})
        link = link_to(here, TYPO)
        stranger, other = [await get_identity(here, link) for _ in range(2)]
        socket = await connected(here.url, other)
        data_of(await forget(here, stranger, notMine=True))
        await socket.ended()
        access = [await has_access(here, one) for one in (ann, stranger, other)]
        assert access == [True, False, False]
        assert error_of(await ask(f"{here.url}/api/identity", body=link)) == ENDED
        assert await read_address(here, ann.user) == []


async def test_only_the_customer_forgets_and_not_while_blocked(tmp_path):
    async with world(tmp_path) as here:
        ann = here["ann"]
        for caller in ("ben", "anna", "faq"):
            assert error_of(await forget(here, here[caller], ann.user)) == (403, "forbidden")
        assert error_of(await forget(here, ann, notMine=True)) == (403, "forbidden")
        assert await has_access(here, ann)
        await here.node.services.store.write(accounts.disable_user, ann.user)
        assert error_of(await forget(here, ann)) == (403, "disabled")


async def test_a_stranger_cannot_remove_the_address_that_has_just_replaced_theirs(tmp_path):
    async with world(tmp_path) as here:
        ann, store = here["ann"], here.node.services.store
        for address in (TYPO, RIGHT):
            await set_address(here, ann, address)
        await store.write(former_addresses.disown, ann.user, LinkAccess("a", 0))
        assert [one["address"] for one in await read_address(here, ann.user)] == [RIGHT]
