"""A team's words, senders and fields, on a node."""

from tests.features.email.intake.shop import ANN, SALES, verified
from tests.features.email.intake.threads import SALES_THREADS, open_threads, put, read_rows
from tests.web.teams import configure
from zmqchat.features.persons import graph
from zmqchat.features.persons.graph import PairState
from zmqchat.protocol.customer_profile import CustomerAttributes
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Close
from zmqchat.store.cases.case_state import Author
from zmqchat.store.messages import customer_profile

BANK = "tom@bank.example"
QUOTE = (
    "Is it dry?\n\n-----Original Message-----\nFrom: a@b.example\nSent: today\nSubject: Tent\n\n"
)


async def test_the_first_message_selects_the_team(tmp_path):
    async def team_of(subject, **mail):
        name = await put(shop, subject, **mail)
        return (await read_rows(shop))[name]["case"].get("team")

    async with open_threads(tmp_path) as shop:
        rules = {"words": ["invoice, 发票, hello"], "senders": ["@bank.example"]}
        await configure(shop.here, "team/office", name="Office", **rules)
        assert await team_of("Invoice 7") == "office"
        assert await team_of("Pegs", content="请开发票") == "office"
        assert await team_of("Re: Tent", content=QUOTE + "Your invoice") is None
        assert await team_of("Re: Tent", content="And the invoice?") is None
        assert await team_of("Invoice 8", mailbox=SALES_THREADS, To=SALES.address) == "billing"
        assert await team_of("Fees", **verified(BANK)) == "office"
        assert await team_of("Forged", From=BANK) is None
        assert await team_of("Named", Reply_To=BANK, **verified()) is None
        assert await team_of("Paid", Reply_To="li@home.example", **verified(BANK)) == "office"
        visitor = await shop.chat()
        assert (await read_rows(shop))[visitor]["case"]["team"] == "office"


async def test_a_proven_sender_is_routed_by_the_fields_of_her_account(tmp_path):
    async def team_of(subject, **mail):
        name = await put(shop, subject, **mail)
        return (await read_rows(shop))[name]["case"].get("team")

    async def sign(user, address, plan, *, is_verified=True):
        proven = CustomerAttributes(address, {"Plan": plan}, is_verified)
        await shop.store.write(customer_profile.update, user, {"proven": proven})
        await shop.node.jobs.run("index messages")

    async def close(name):
        await shop.store.write(cases.act, name, Close(Author("anna", "Anna")))

    async with open_threads(tmp_path) as shop:
        await configure(shop.here, "routing/-", visibility="all")
        await configure(shop.here, "team/vip", name="VIP", fields=["Plan = Enterprise"])
        await sign("shop:1", ANN, "Enterprise")
        await sign("shop:2", BANK, "Enterprise", is_verified=False)
        thread = await put(shop, "Outage", Message_ID="<outage@x>", **verified())
        assert (await read_rows(shop))[thread]["case"]["team"] == "vip"
        assert await team_of("Forged", From=ANN) is None
        assert await team_of("Named", Reply_To=ANN, **verified(BANK)) is None
        assert await team_of("Unconfirmed", **verified(BANK)) is None
        to_sales = {"mailbox": SALES_THREADS, "To": SALES.address}
        assert await team_of("Offer", **to_sales, **verified()) == "billing"

        reply = {"In_Reply_To": "<outage@x>"}
        await sign("shop:1", ANN, "Free")
        assert await team_of("Re: Outage", **reply, **verified()) == "vip"
        await close(thread)
        assert await team_of("Re: Outage", **reply, From=ANN) == "vip"
        await close(thread)
        assert await team_of("Re: Outage", **reply, **verified()) is None

        await shop.call(f"/api/customers/{thread}", {"fields": {"Plan": "Enterprise"}})
        assert await team_of("Own record", **verified()) == "vip"
        await shop.call(f"/api/customers/{thread}", {"fields": {"Plan": None}})
        await sign("shop:1", ANN, "Enterprise")
        separate = (shop.store.transactions.database, 1, (thread, "shop:1"), PairState.SEPARATE)
        await shop.store.write(lambda _: graph.put(*separate, by_agent=True))
        assert await team_of("Unlinked", **verified()) is None
