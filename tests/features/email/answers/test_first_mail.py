"""Writing first follows the teams."""

from tests.features.email.intake.shop import ANN, PER_SENDER, SALES, open_shop
from tests.web.teams import configure
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Give
from zmqchat.store.cases.case_state import Author


async def test_hidden_mailboxes_and_conversations_are_refused(tmp_path):
    async with open_shop(tmp_path, [PER_SENDER, SALES]) as shop:
        shop.person = shop.people["anna"]
        body = {"mailbox": "sales", "to": ANN, "subject": "Tent", "msg": "Hi", "clientId": "1"}
        assert [one["id"] for one in await shop.call("/api/mailboxes")] == ["support"]
        assert (await shop.ask("/api/mails", body)).code == 404
        hidden = (await shop.call("/api/mails", body, "sam"))["conversation"]
        assert (await shop.ask(f"/api/conversations/{hidden}/delivery")).code == 404

        body["mailbox"] = "support"
        customer = (await shop.call("/api/mails", body, "sam"))["conversation"]
        give = Give(Author("sam", "Sam"), to=None, team="billing", seen="sam")
        await shop.store.write(cases.act, customer, give)
        assert (await shop.ask("/api/mails", body)).code == 403


async def test_a_paused_mailbox_is_no_recipient(tmp_path):
    async with open_shop(tmp_path) as shop:
        await configure(shop.here, "mailbox/sales", enabled=False)
        body = {"mailbox": "support", "subject": "Hi", "msg": "Hi", "clientId": "1"}
        body["to"] = "Sales+a+b@shop.example"
        assert (await shop.ask("/api/mails", body)).code == 400
