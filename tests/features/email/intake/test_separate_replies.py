"""A colleague's reply has its own conversation, and both point to each other."""

import pytest

from tests.features.email.intake.shop import ANN, EVE, TOM
from tests.features.email.intake.threads import open_threads, put, read_rows
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.store.cases import references, separate_replies

pytestmark = pytest.mark.long


async def read_pointers(shop, name, who="root"):
    found = await shop.call(f"/api/conversations/{name}/references", who=who)
    return [(one["reason"], one["conversation"]) for one in found]


@pytest.mark.parametrize("erased", [ANN, TOM])
async def test_a_pointer_reveals_the_other_person_only_to_agents_of_both(tmp_path, db, erased):
    async with open_threads(tmp_path, database=db.url) as shop:
        ann = await put(shop, "Tent")
        await shop.call(f"/api/conversations/{ann}/case", {"act": "done", "seq": 1})
        key = await shop.sent_key(ann)
        for _ in range(2):
            tom = await put(shop, "Re: Tent", key, From=TOM, Cc=ANN)
        assert await read_pointers(shop, ann, "anna") == [("separate_reply", tom)]
        assert await read_pointers(shop, tom) == [("replies_to", ann)]
        assert (await read_rows(shop))[ann]["case"]["status"] == "done"
        assert await shop.linked(ann) == await shop.linked(ann, "offers") == []
        for path in (f"customers/{ann}/export", f"conversations/{ann}/entries"):
            response = await shop.ask(f"/api/{path}")
            assert response.code == 200
            assert not any(one.encode() in response.body for one in (tom, TOM))

        await shop.call(f"/api/conversations/{tom}/case", {"act": "give", "team": "billing"})
        assert await read_pointers(shop, ann, "anna") == []
        gone, remaining = (ann, tom) if erased == ANN else (tom, ann)
        await shop.store.write(privacy.erase, DATA, gone, desk="desk")
        assert await read_pointers(shop, remaining) == []


async def test_only_the_same_matter_from_another_address_gets_a_pointer(tmp_path):
    async with open_threads(tmp_path) as shop:
        ann = await put(shop, "Tent", Message_ID="<t@x>")
        key = await shop.sent_key(ann)
        await put(shop, "Invoice", key, From=EVE)
        await put(shop, "Re: Tent", From=EVE, Cc=ANN)
        await put(shop, "Re: Tent", key)
        tom = await put(shop, "Re: Tent", From=TOM, Cc=ANN, In_Reply_To="<t@x>")
        assert await read_pointers(shop, ann) == [("separate_reply", tom)]


async def test_pointers_are_limited_and_displace_no_duplicate(tmp_path, monkeypatch):
    monkeypatch.setattr(separate_replies, "MAX_PER_MESSAGE", 2)
    monkeypatch.setattr(references, "MAX_REFERENCES", 2)
    async with open_threads(tmp_path) as shop:
        ann, duplicate = await put(shop, "Tent"), await put(shop, "Tent")
        await shop.call(f"/api/conversations/{duplicate}/duplicate", {"of": ann, "seq": 1})
        key = await shop.sent_key(ann)
        names = [await put(shop, "Re: Tent", key, From=f"{one}@work.example") for one in "abc"]
        expected = [("has_duplicate", duplicate), ("separate_reply", names[1])]
        assert await read_pointers(shop, ann) == expected
