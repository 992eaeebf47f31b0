"""The record through a node."""

import pytest

from tests.features.email.intake.shop import ANN, open_shop, verified
from tests.support.accounts import error_of
from zmqchat.protocol.customer_profile import CustomerAttributes
from zmqchat.store.messages import customer_profile

pytestmark = pytest.mark.long


async def test_fields_are_merged_and_a_customer_neither_reads_nor_changes_the_record(tmp_path):
    async with open_shop(tmp_path) as shop:
        path = f"/api/customers/{await shop.chat()}"
        await shop.call(path, {"fields": {"Plan": "pro", "Trial": True}})
        result = await shop.call(path, {"fields": {"Trial": None, "Seats": 0}})
        assert result["fields"] == {"Plan": "pro", "Seats": "0"}
        await shop.call(f"{path}/note", {"text": "😀" * 1000})
        assert (
            "at most 1000" in (await shop.ask(f"{path}/note", {"text": "x" * 1001})).body.decode()
        )
        for bad in (
            "pro",
            {"": 1},
            {"Plan": {}},
            {"Plan": "x" * 201},
            {str(n): n for n in range(19)},
        ):
            assert error_of(await shop.ask(path, {"fields": bad})) == (400, "bad_argument")

        own = await shop.call(path, {"fields": {"Plan": "gold"}, "said": {}}, "ann")
        assert own.keys() == {"email", "ignored"}
        assert (await shop.ask(f"{path}?record=1", who="ann")).code == 403
        assert (await shop.ask(f"{path}/note", {"text": ""}, "ann")).code == 403
        details = await shop.call(path)
        assert (details["fields"], "record" in details) == (result["fields"], False)


async def test_fields_are_refused_for_a_name_that_no_customer_can_have(tmp_path):
    async with open_shop(tmp_path) as shop:
        for name in (ANN, "42", "shpo:42"):
            path = f"/api/customers/{name}"
            assert error_of(await shop.ask(path, {"fields": {"a": 1}})) == (404, "not_found")
            assert "fields" not in await shop.call(path)


async def test_an_account_without_a_conversation_is_listed(tmp_path):
    async with open_shop(tmp_path) as shop:
        proven = CustomerAttributes(ANN, is_email_verified=True)
        await shop.store.write(customer_profile.update, "shop:42", {"proven": proven})
        await shop.call("/api/customers/shop:42", {"fields": {"Plan": "gold"}})
        await shop.receive(**verified())
        await shop.node.jobs.run("index messages")
        path = f"/api/customers/{await shop.customer()}?record=1"
        (other,) = (await shop.call(path))["record"]["others"]
        assert (other["conversation"], other["fields"]) == ("shop:42", {"Plan": "gold"})


async def test_an_unverified_mail_marks_the_record_of_a_verified_contact(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.receive(Message_ID="<first@x>", **verified())
        path = f"/api/customers/{await shop.customer()}"
        await shop.call(f"{path}/note", {"text": "Free shipping"})
        assert not (await shop.call(f"{path}?record=1"))["record"]["unverified"]
        await shop.receive("Send it elsewhere", From=ANN, In_Reply_To="<first@x>")
        assert (await shop.call(f"{path}?record=1"))["record"]["unverified"]
