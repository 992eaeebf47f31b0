"""Customer profiles: which data nodes accept, and what agents see."""

import time
from pathlib import Path
from typing import Any

import jwt
import pytest

from tests.support.accounts import ask, bearer, connected, data_of, error_of
from tests.web.world import SITE_SECRET, world
from zmqchat.config.sections.support import Support
from zmqchat.protocol.client_events import Key

pytestmark = pytest.mark.cluster

PAGE = "https://shop.example/tents"


def token(**claims: Any) -> str:
    """A site-signed token for a user."""
    whole = {"iss": "shop", "sub": "42", "name": "Zoé", "exp": int(time.time()) + 100, **claims}
    return jwt.encode(whole, jwt.Key.load(SITE_SECRET, "HS256"))


async def test_profile_data_is_stored_by_source(tmp_path: Path) -> None:
    """Each part replaces its previous value, and agents are notified only of changes."""
    async with world(tmp_path) as here:
        signed = token(email="zoe@example.com", fields={"Plan": "pro", "Orders": 3, "VIP": True})
        granted = data_of(await ask(f"{here.url}/api/identity", body={"token": signed}))
        zoe = bearer(granted["user"], granted["token"])
        anna = await connected(here.url, here["anna"])
        address = f"{here.url}/api/customers/{zoe.user}"
        visit = {"title": "Tents", "address": PAGE, "timeZone": "Europe/Zurich"}
        said = {"fields": {"Cart": 2}}
        told = {"visit": visit, "said": said, "token": signed}
        for _ in range(2):
            assert data_of(await ask(address, zoe, told)) == {"email": "zoe@example.com"}
        others = token(sub="43", fields={"Plan": "free"})
        data_of(await ask(address, zoe, {"token": others}))  # not her token
        assert data_of(await ask(address, zoe, {"email": "z@example.com"})) == {
            "email": "z@example.com"
        }
        proven = {
            "email": "zoe@example.com",
            "fields": {"Plan": "pro", "Orders": "3", "VIP": "true"},
        }
        assert data_of(await ask(address, here["anna"])) == {
            "blocked": False,
            "email": "z@example.com",
            "visit": visit,
            "said": {"fields": {"Cart": "2"}},
            "proven": proven,
            "addresses": [
                {"address": "z@example.com", "source": "customer", "verified": False},
                {"address": "zoe@example.com", "source": "site", "verified": False},
            ],
        }
        await anna.wait_for(Key.CUSTOMER, 2)
        assert [event["data"] for event in anna.of(Key.CUSTOMER)] == [
            {"conversation": zoe.user, "displayName": "Zoé"}
        ] * 2
        await anna.close()


async def test_a_token_with_details_also_renames_its_user(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        granted = data_of(await ask(f"{here.url}/api/identity", body={"token": token()}))
        zoe = bearer(granted["user"], granted["token"])
        anna = await connected(here.url, here["anna"])
        address = f"{here.url}/api/customers/{zoe.user}"

        async def name_after(**claims: Any) -> str:
            data_of(await ask(address, zoe, {"token": token(**claims)}))
            return data_of(await ask(f"{here.url}/api/me", zoe))["displayName"]

        assert await name_after(name="Zoé Lee") == "Zoé Lee"
        await anna.wait_for(Key.CUSTOMER, 1)
        assert anna.of(Key.CUSTOMER)[0]["data"]["displayName"] == "Zoé Lee"
        assert await name_after(name=None) == await name_after(name="Bob", sub="43") == "Zoé Lee"
        # An agent's edit stays until the site sends another name.
        edit, xsrf = {"edit": True, "displayName": "Dr Lee"}, {"X-XSRF-Token": here["anna"].xsrf}
        data_of(await ask(address, here["anna"], edit, **xsrf))
        assert await name_after(name="Zoé Lee") == "Dr Lee"
        assert await name_after(name="Zoé Roy") == "Zoé Roy"
        await anna.close()


async def test_invalid_profile_data_is_rejected(tmp_path: Path) -> None:
    """Each error states what was expected, and nothing is stored."""
    bad: tuple[tuple[dict[str, Any], str], ...] = (
        ({"email": "zoe"}, "email: expected an e-mail address"),
        ({"email": "a@b.example?cc=x y@z.example"}, "email: expected an e-mail address"),
        ({"email": "z" * 250 + "@example.com"}, "at most 254 characters"),
        ({"visit": {"address": f"{PAGE}?token=secret"}}, "without its query"),
        ({"visit": {"address": "javascript:alert(1)"}}, "address: expected a page URL"),
        ({"visit": {"address": "https://shop.example@evil.example/"}}, "a page URL"),
    )
    async with world(tmp_path) as here:
        ann = here["ann"]
        address = f"{here.url}/api/customers/{ann.user}"
        for told, why in bad:
            answer = await ask(address, ann, told)
            assert error_of(answer) == (400, "bad_argument"), told
            assert why in answer.body.decode()
        assert data_of(await ask(address, here["anna"])) == {"blocked": False}


async def test_only_the_invalid_fact_is_dropped(tmp_path: Path) -> None:
    """The others are stored, and the response names the one that is not."""
    facts: tuple[tuple[dict[str, Any], dict[str, Any], str], ...] = (
        ({"email": None, "fields": None}, {}, ""),
        ({"email": " z@example.com\n", "fields": []}, {"email": "z@example.com"}, ""),
        ({"email": "zoe"}, {}, "email: expected an e-mail address"),
        ({"email": ["a@example.com"]}, {}, "email: expected text"),
        ({"fields": ["Plan"]}, {}, "fields: expected an object"),
        ({"fields": {"Cart": None, "Plan ": " pro "}}, {"fields": {"Plan": "pro"}}, ""),
        ({"fields": {"Plan": "pro \ud83d"}}, {"fields": {"Plan": "pro ?"}}, ""),
        ({"fields": {"": "x", "Plan": "pro"}}, {"fields": {"Plan": "pro"}}, "names of 1 to 40"),
        ({"fields": {"Cart": "x" * 201}}, {}, "fields: Cart: expected at most 200 characters"),
        ({"fields": {"Cart": {"a": 1}}}, {}, "fields: Cart: expected text"),
        (
            {"fields": {f"n{n}": n for n in range(22)}},
            {"fields": {f"n{n}": str(n) for n in range(20)}},
            "fields: expected at most 20",
        ),
    )
    async with world(tmp_path) as here:
        ann = here["ann"]
        address = f"{here.url}/api/customers/{ann.user}"
        for said, stored, problem in facts:
            answer = data_of(await ask(address, ann, {"said": said}))
            ignored = answer.get("ignored", [])
            assert len(ignored) == bool(problem)
            assert problem in "".join(ignored)
            known = data_of(await ask(address, here["anna"]))
            assert known.get("said", {}) == stored


async def test_token_may_contain_invalid_facts(tmp_path: Path) -> None:
    """Its other facts still count; a lone surrogate does not prevent storing them."""
    async with world(tmp_path) as here:
        signed = token(email="zoe", fields={"Plan": "pro \ud83d", "Cart": []})
        granted = data_of(await ask(f"{here.url}/api/identity", body={"token": signed}))
        zoe = bearer(granted["user"], granted["token"])
        address = f"{here.url}/api/customers/{zoe.user}"
        answer = data_of(await ask(address, zoe, {"token": signed}))
        assert [one.partition(", got")[0] for one in answer["ignored"]] == [
            "token: email: expected an e-mail address of at most 254 characters",
            "token: fields: Cart: expected text, a number or a boolean",
        ]
        known = data_of(await ask(address, here["anna"]))
        assert known["proven"] == {"fields": {"Plan": "pro ?"}}


async def test_visits_are_not_stored_when_disabled(tmp_path: Path) -> None:
    async with world(tmp_path, {"support": Support(visits=False)}) as here:
        ann = here["ann"]
        address = f"{here.url}/api/customers/{ann.user}"
        refused = await ask(address, ann, {"visit": {"address": PAGE}})
        assert error_of(refused) == (403, "forbidden")
        assert data_of(await ask(address, ann, {})) == {"email": ""}
