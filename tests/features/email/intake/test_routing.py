"""A team's words and senders, on a node."""

from tests.features.email.intake.shop import SALES, verified
from tests.features.email.intake.threads import SALES_THREADS, open_threads, put, read_rows
from tests.web.teams import configure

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
