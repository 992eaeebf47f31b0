"""Which forwards make the desk suggest another customer."""

import pytest

from tests.features.email.intake.shop import ANN, EVE, TOM
from tests.features.email.intake.threads import open_threads, put

FORWARD = (
    f"Why two?\n\n---------- Forwarded message ---------\nFrom: Eve <{EVE}>\n"
    f"Date: 1 January 2027\nSubject: Order\nTo: {ANN}\n\nTwo stoves."
)


@pytest.mark.long
async def test_a_customers_forward_is_marked_and_keeps_its_suggestion(tmp_path):
    async with open_threads(tmp_path) as shop:
        await shop.call("/api/team/accounts/sam", {"email": "Sam@private.example"})
        for sender, is_customer in {
            ANN: True,
            "kim@shop.example": False,
            "sam@private.example": False,
            "noreply@forms.example": False,
        }.items():
            (mail,) = await shop.mails(await put(shop, "Fwd: Order", content=FORWARD, From=sender))
            assert (mail["customerForward"], mail["suggested"]["address"]) == (is_customer, EVE)
        (mail,) = await shop.mails(await put(shop, "Fwd: Lamp", content=FORWARD, Reply_To=TOM))
        assert not mail["customerForward"]
