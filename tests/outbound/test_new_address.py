"""Which unread answers follow a customer's corrected address."""

import contextlib

import pytest

from tests.outbound.mailing import AFTER_MS, answers, mail_settings, mailer, read_backlog
from tests.outbound.smtp_server import SmtpServer
from tests.store.stores import mark
from tests.web.one_node import one_node
from zmqchat.store.accounts import accounts
from zmqchat.store.db.records import Side
from zmqchat.store.messages import customer_profile
from zmqchat.store.outbound import answer_mails

TYPO, RIGHT = "zoe@hmoe.example", "zoe@home.example"


class Shop:
    """A node with one unread answer for Zoe."""

    def __init__(self, node, server):
        self.node, self.server, self.store = node, server, node.services.store
        self.post = mailer(node, [AFTER_MS], mail_settings(server))

    @property
    def recipients(self):
        return [mail["To"] for mail in self.server.mails]

    async def enter(self, address):
        previous = (await self.outlook()).address
        await self.store.write(customer_profile.update, "zoe", {"email": address})
        await self.post.on_address_changed("zoe", previous, address)

    async def send(self, *addresses):
        """Enter addresses, and then send what is queued."""
        for address in addresses:
            await self.enter(address)
        await self.post.send(await read_backlog(self.node))

    async def outlook(self):
        return await self.store.read(self.post.read_outlook, "zoe")


@pytest.fixture
def answered(tmp_path, monkeypatch):
    @contextlib.asynccontextmanager
    async def start():
        with SmtpServer(tmp_path) as server:
            monkeypatch.setenv("SSL_CERT_FILE", str(server.certificate))
            async with one_node(tmp_path) as node:
                await answers(node, 0)
                yield Shop(node, server)

    return start


async def test_an_answer_goes_to_two_further_addresses(answered):
    async with answered() as shop:
        await shop.send(TYPO)
        await shop.send(TYPO.upper())
        await shop.send("", TYPO)
        assert shop.recipients == [TYPO]
        await shop.send("never-sent@home.example", RIGHT)
        assert (await shop.outlook()).earlier_address == []
        await shop.send("third@home.example")
        await shop.send("fourth@home.example")
        assert shop.recipients == [TYPO, RIGHT, "third@home.example"]
        assert (await shop.outlook()).earlier_address == [1]


async def test_switching_back_and_forth_counts_too(answered):
    async with answered() as shop:
        for _ in range(5):
            await shop.send(RIGHT, TYPO)
        assert shop.recipients == [TYPO] * 3


@pytest.mark.parametrize("cause", ["read", "old", "blocked"])
async def test_an_answer_that_is_not_sent_again(answered, monkeypatch, cause):
    async with answered() as shop:
        await shop.send(TYPO)
        if cause == "read":
            await mark(shop.store, "zoe", Side.CUSTOMER, 1)
        if cause == "old":
            monkeypatch.setattr(answer_mails, "MAX_AGE_MS", -60_000)
        if cause == "blocked":
            await shop.store.write(accounts.save_customer, "zoe", "Zoe")
            await shop.store.write(lambda t: accounts.change(t.database, 1, "zoe", disabled_at=1))
        await shop.send(RIGHT)
        assert shop.recipients == [TYPO]
        assert (await shop.outlook()).earlier_address == ([] if cause == "read" else [1])


async def test_a_correction_while_the_mail_leaves(answered, monkeypatch):
    async with answered() as shop:
        send = shop.post.gateway.send

        async def correct_meanwhile(*arguments, **options):
            result = await send(*arguments, **options)
            await shop.enter(RIGHT)
            return result

        with monkeypatch.context() as patch:
            patch.setattr(shop.post.gateway, "send", correct_meanwhile)
            await shop.send(TYPO)
        await shop.send()
        assert shop.recipients == [TYPO, RIGHT]


async def test_a_failure_beyond_the_limit_is_not_blamed_on_the_new_address(answered):
    async with answered() as shop:
        shop.server.refusal_of_recipient = "550 5.1.1 no such user"
        for name in ("a", "b", "c"):
            await shop.send(f"{name}@home.example")
        assert (await shop.outlook()).status == "bad_address"
        await shop.enter(RIGHT)
        outlook = await shop.outlook()
        assert outlook.status != "bad_address"
        assert (outlook.queued, outlook.earlier_address) == ([], [1])
