"""What the shop is asked without an agent's request."""

import pytest
from msgspec.structs import replace

from tests.features.email.intake.shop import ANN, EVE, PER_SENDER, SUPPORT, TOM, open_shop, verified
from tests.features.email.intake.threads import THREADS, open_threads, put
from tests.features.email.reading.mails import mail
from tests.features.orders.lookups import path, sign_in_zoe
from zmqchat.features.orders import queries
from zmqchat.features.orders.rules import CustomerFacts, MailEvidence, choose_lookup
from zmqchat.protocol.channels import LetterOptions
from zmqchat.store.channels import addresses, routes
from zmqchat.store.models import ConversationTable


@pytest.mark.parametrize("is_verified", [False, True])
@pytest.mark.parametrize(
    ("evidence", "proof"),
    [
        (MailEvidence(), "recipient"),
        (MailEvidence([None, True]), "recipient"),
        (MailEvidence([True], has_others=True), "verified"),
        (MailEvidence([True, None], has_others=True), None),
        (MailEvidence(has_others=True), None),
        (MailEvidence([True, False, True]), None),
        (MailEvidence(is_second_hand=True), None),
        (MailEvidence([True], is_complete=False), None),
    ],
)
def test_only_the_conversations_mails_count(evidence, proof, is_verified):
    lookup = choose_lookup(CustomerFacts("", [(ANN, is_verified)], evidence))
    assert lookup == (("", ANN, proof, "") if proof else ("", "", None, ANN))


async def sent(shop, endpoint, customer, body=None):
    """Return what a lookup sends to the shop, or else its state."""
    state = (await shop.call(path(customer), body))["state"]
    if not endpoint.requests:
        return state
    request = endpoint.requests.pop()
    return request["userId"], request["email"], request["emailProof"]


async def write(shop, function):
    def run(transactions):
        with transactions.write() as now_ms:
            return function(transactions, now_ms)

    return await shop.store.write(run)


@pytest.mark.long
async def test_visitors_and_messengers(tmp_path, endpoint):
    async with open_shop(tmp_path, orders=endpoint.config) as shop:
        for name in (shop.here["ann"].user, "carl", "shop:43"):
            assert await sent(shop, endpoint, name, {"email": ANN}) == "unknown"
        ann = await shop.chat()
        await shop.reply(await shop.sent_key(ann), "Yes", **verified())
        assert await shop.linked(ann)
        assert await sent(shop, endpoint, ann) == "unproved"
        assert await sent(shop, endpoint, ann, {"email": EVE}) == "unproved"
        assert await sent(shop, endpoint, ann, {"email": ANN}) == (None, ANN, "none")
        await shop.chat(is_verified=True)
        assert await sent(shop, endpoint, ann) == (None, ANN, "verified")
        await shop.call(f"/api/customers/{ann}", {"edit": True, "email": TOM})
        assert await sent(shop, endpoint, ann) == "unproved"

        contact = addresses.Contact("api", "bridge", ANN, site="shop", email=ANN)
        bridged = await write(shop, lambda *args: addresses.get_or_create(*args, contact))
        assert await sent(shop, endpoint, bridged) == "unproved"


@pytest.mark.long
async def test_a_sign_in_proves_only_the_id(tmp_path, endpoint):
    async with open_shop(tmp_path, orders=endpoint.config) as shop:
        zoe = await sign_in_zoe(shop, email=ANN)
        assert await sent(shop, endpoint, zoe) == ("42", None, None)
        await sign_in_zoe(shop, email=ANN, email_verified=True)
        await shop.call(f"/api/customers/{zoe}", {"edit": True, "email": EVE})
        assert await sent(shop, endpoint, zoe) == ("42", ANN, "verified")
        assert await sent(shop, endpoint, zoe, {"email": EVE}) == (None, EVE, "none")
        assert (await shop.call(path(zoe)))["unprovedEmail"] == EVE


@pytest.mark.long
async def test_checked_threads(tmp_path, endpoint, db):
    async with open_threads(tmp_path, orders=endpoint.config, database=db.url) as shop:
        tent = await put(shop, "Tent", Cc=TOM, Message_ID="<t@x>", **verified())
        answer = mail("Soon.", From=THREADS.address, To=ANN, Subject="Tent", In_Reply_To="<t@x>")
        assert await shop.intake.receive_sent(THREADS, answer) == "stored"
        assert await sent(shop, endpoint, await put(shop, "Forged")) == "unproved"
        assert await sent(shop, endpoint, tent) == (None, ANN, "verified")
        assert await put(shop, "Re: Tent", Cc=ANN, In_Reply_To="<t@x>", **verified(TOM)) == tent
        assert await sent(shop, endpoint, tent) == "unproved"


@pytest.mark.long
async def test_unchecked_threads(tmp_path, endpoint):
    box = replace(THREADS, trusted_server=None)
    async with open_shop(tmp_path, [box], orders=endpoint.config) as shop:
        for headers in ({"Cc": EVE}, {"Reply_To": EVE}, {"From": box.address, "Reply_To": ANN}):
            assert (
                await sent(shop, endpoint, await put(shop, "A", "", box, **headers)) == "unproved"
            )
        tent, pegs = await put(shop, "Tent", "", box), await put(shop, "Pegs", "", box)
        route = replace(await shop.route(tent), letter=LetterOptions("a", blind_copies=(EVE,)))
        await write(shop, lambda one, now_ms: routes.pin(one.database, now_ms, tent, "a", route))
        assert await sent(shop, endpoint, tent) == "unproved"
        assert await sent(shop, endpoint, pegs) == (None, ANN, "recipient")
        mark_imported = ConversationTable.update(imported_seq=ConversationTable.last_seq)
        await write(shop, lambda one, _: mark_imported.execute(one.database))
        assert await sent(shop, endpoint, pegs) == "unproved"


@pytest.mark.long
@pytest.mark.parametrize("max_mails", [1, 1000])
@pytest.mark.parametrize(
    ("mailbox", "subject"), [(SUPPORT, "Re: Tent"), (PER_SENDER, "Pegs")], ids=["thread", "sender"]
)
async def test_one_failed_check_among_a_conversations_mails(
    tmp_path, endpoint, monkeypatch, max_mails, mailbox, subject
):
    monkeypatch.setattr(queries, "MAX_MAILS", max_mails)
    async with open_shop(tmp_path, [mailbox], orders=endpoint.config) as shop:
        ann = await put(shop, "Tent", "", mailbox, **verified())
        assert await sent(shop, endpoint, ann) == (None, ANN, "verified")
        for headers in (verified(), {}, verified()):
            assert await put(shop, subject, "", mailbox, **headers) == ann
        assert await sent(shop, endpoint, ann) == "unproved"
