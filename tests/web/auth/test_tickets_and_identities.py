"""WebSocket tickets and customer identities."""

import json
from pathlib import Path
from typing import Any

import jwt
import msgspec
import pytest

from tests.support.accounts import (
    address_for,
    ask,
    bearer,
    connected,
    data_of,
    error_of,
)
from tests.support.client import DESK, V1Client
from tests.web.world import World, close_code, noted, signed, vouched, world
from zmqchat.config import Limits
from zmqchat.protocol.tokens import Purpose, Ticket, Tokens
from zmqchat.store.db import nodes


async def test_ticket_opens_one_connection(tmp_path: Path) -> None:
    """Used, expired and forged tickets fail, as do those of another user or incarnation."""
    async with world(tmp_path) as here:
        person = here["ann"]
        address = await address_for(here.url, person)
        plain, _, used = address.partition("?ticket=")
        own = here.node.record
        right = Ticket(
            person.user, "customer", "Ann", 4_000_000_000, "j", own.number, own.incarnation
        )
        foreign = Tokens(b"x" * 32, "zmqchat")
        other_name = Tokens(await here.node.services.store.write(nodes.cluster_secret), "other")

        def ticket(tokens: Tokens = here.tokens, **changes: Any) -> str:
            return tokens.make(Purpose.TICKET, Ticket(**{**as_dict(right), **changes}))

        assert await welcome(person.user, address)
        refused = {
            "used before": used,
            "missing": None,
            "empty": "",
            "no ticket": "a.b.c",
            "another cluster's": ticket(foreign),
            "of a cluster with another name": ticket(other_name),
            "ended": ticket(exp=1_700_000_000, jti="e"),
            "for another node": ticket(node=own.number + 1, jti="n"),
            "for another life": ticket(inc=own.incarnation - 1, jti="i"),
            "for somebody else": ticket(sub="v-other", jti="o"),
            "for a role that is none": ticket(role="king", jti="r"),
            "an identity": person.headers["Authorization"].partition(" ")[2],
            "not signed": jwt.encode({"sub": person.user}, "", algorithm="none"),
        }
        for what, text in refused.items():
            query = "" if text is None else f"?ticket={text}"
            assert await close_code(person.user, plain + query) == 4500, what
        assert await welcome(person.user, f"{plain}?ticket={ticket(jti='fresh')}")
        assert "ticket_refused" in await noted(here)


async def connect_for_proof(here: World, name: str) -> tuple[str, str]:
    """Return a used address, and the proof from its WELCOME."""
    address = await address_for(here.url, here[name])
    client = V1Client(here[name].user)
    await client.open(address, "zmqchat.v1")
    await client.wait_for(0)
    await client.close()
    return address, client.of(0)[0]["data"]["continue"]


async def is_refusal_audited(here: World, address: str, proof: str | None) -> bool:
    client = V1Client("refused")
    await client.open(address, "zmqchat.v1", *([f"c.{proof}"] if proof else []))
    await client.ended()
    assert (client.close_code, client.events) == (4500, [])
    return "ticket_refused" in await noted(here)


@pytest.mark.parametrize("name", ["ann", "anna", "faq"])
async def test_repeated_handshake_is_refused_but_not_audited(tmp_path: Path, name: str) -> None:
    """Only the bot is limited to one session."""
    async with world(tmp_path) as here:
        address, proof = await connect_for_proof(here, name)
        assert not await is_refusal_audited(here, address, proof)
        assert await is_refusal_audited(here, address, None)


@pytest.mark.parametrize(("owner", "ticket_suffix"), [("ben", ""), ("faq", ""), ("ann", "x")])
async def test_proof_excuses_no_other_refusal(
    tmp_path: Path, owner: str, ticket_suffix: str
) -> None:
    async with world(tmp_path) as here:
        address, _ = await connect_for_proof(here, "ann")
        _, proof = await connect_for_proof(here, owner)
        assert await is_refusal_audited(here, address + ticket_suffix, proof)


def as_dict(ticket: Ticket) -> dict[str, Any]:
    """The fields of a ticket."""
    return {name: getattr(ticket, name) for name in ticket.__struct_fields__}


async def welcome(user: str, address: str) -> bool:
    """Connect, and return whether WELCOME arrived."""
    client = V1Client(user)
    await client.open(address, "zmqchat.v1")
    await client.wait_for(0)
    await client.close()
    return True


# -- identities ---------------------------------------------------------------------------------


async def test_visitors_with_the_same_name_get_separate_accounts(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        ann, ben = here["ann"], here["ben"]
        assert ann.user != ben.user
        for person in (ann, ben):
            client = await connected(here.url, person)
            await client.say("hi", client_id="c")
            await client.wait_for(5)
            await client.close()
        listed = json.loads((await ask(f"{here.url}/api/conversations", here["anna"])).body)
        assert listed["displayNames"] == {ann.user: "Ann", ben.user: "Ann"}
        renamed = data_of(await ask(f"{here.url}/api/identity", ann, {"displayName": " Änne "}))
        assert (renamed["user"], renamed["displayName"]) == (ann.user, "Änne")
        again = bearer(ann.user, renamed["token"])
        assert data_of(await ask(f"{here.url}/api/me", again))["displayName"] == "Änne"


async def test_visitor_cannot_use_the_desk_name(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        for who in ("nobody", "ann"):
            for name in (DESK, f" {DESK.upper()} "):
                refused = await ask(f"{here.url}/api/identity", here[who], {"displayName": name})
                assert error_of(refused) == (400, "name_of_the_desk")


async def test_visitor_renames_are_rate_limited(tmp_path: Path) -> None:
    """Each rename is a database write."""
    few = msgspec.convert({"identities_per_address_per_min": 3}, Limits)
    async with world(tmp_path, {"limits": few}) as here:
        names = [{"displayName": f"Ann {number}"} for number in range(5)]
        address = f"{here.url}/api/identity"
        codes = [(await ask(address, here["ann"], name)).code for name in names]
        assert codes == [200, 200, 200, 429, 429]
        assert (await ask(address, here["ben"], names[0])).code == 200


async def soon(here: World) -> int:
    """A moment 100 s ahead, by the database's clock."""
    return await here.node.services.store.time_ms() // 1000 + 100


@pytest.mark.parametrize("policy", ["off", "optional", "required"])
async def test_site_identity_policy(tmp_path: Path, policy: str) -> None:
    """`off` rejects site tokens, and `required` rejects anonymous visitors."""
    async with world(tmp_path, identity=policy) as here:
        identity = f"{here.url}/api/identity"
        answer = await ask(identity, body=vouched(exp=await soon(here)))
        if policy == "off":
            assert error_of(answer) == (401, "unauthenticated")
        else:
            granted = data_of(answer)
            assert granted["user"] == "shop:42"
            client = await connected(here.url, bearer("shop:42", granted["token"]))
            assert client.of(0)[0]["data"]["displayName"] == "Zoé"
            await client.close()
            late = await ask(identity, body=vouched(exp=await soon(here) - 1000))
            assert error_of(late) == (401, "unauthenticated")
        stranger = await ask(identity, body={"displayName": "Ann"})
        old = bearer("v-1", signed(here.tokens, sub="v-1"))
        history = await ask(f"{here.url}/chatMsg/getHistoryChat/v-1", old)
        if policy == "required":
            assert error_of(stranger) == error_of(history) == (401, "unauthenticated")
        else:
            assert stranger.code == history.code == 200


async def test_site_token_claims_are_normalized(tmp_path: Path) -> None:
    """Libraries may write numbers instead of strings, empty values and long names."""
    claims: list[tuple[dict[str, Any], str]] = [
        ({"sub": 42}, "Zoé"),
        ({"email": None, "fields": []}, "Zoé"),
        ({"email": 5, "fields": {"Plan": {}}}, "Zoé"),
        ({"nbf": None, "name": None}, "shop:42"),
        ({"name": "\u200b"}, "shop:42"),
        ({"name": "Mu\u0308ller"}, "Müller"),
        ({"name": "Anna\tM"}, "Anna M"),
        ({"name": "x" * 65}, "x" * 64),
    ]
    async with world(tmp_path) as here:
        for change, name in claims:
            exp = await soon(here) + 0.5
            answer = await ask(f"{here.url}/api/identity", body=vouched(exp=exp, **change))
            granted = data_of(answer)
            assert (granted["user"], granted["displayName"]) == ("shop:42", name)


async def test_users_of_a_removed_site_are_refused(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        person = bearer("old:1", signed(here.tokens, sub="old:1"))
        history = await ask(f"{here.url}/chatMsg/getHistoryChat/old:1", person)
        assert error_of(history) == (401, "unauthenticated")
