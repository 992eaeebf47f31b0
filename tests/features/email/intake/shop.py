"""A node with two mailboxes, whose incoming mail the test hands over."""

import contextlib
import itertools

from msgspec.structs import replace

from tests.features.email.reading.mails import mail
from tests.support.shop import Shop
from tests.web.teams import call, two_teams
from zmqchat.config.sections.mailboxes import MailboxConfig
from zmqchat.config.sections.teams import TeamConfig
from zmqchat.features.email.answers import sent_mails
from zmqchat.features.email.answers.reply_keys import make_key
from zmqchat.features.email.intake.intake import Intake
from zmqchat.store.channels import routes
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.channels import ChannelAddressTable

ANN, TOM, EVE = "ann@home.example", "tom@work.example", "eve@else.example"
SUPPORT = MailboxConfig("support", "support@shop.example", site="shop", trusted_server="mx")
SALES = MailboxConfig("sales", "sales@shop.example", team="billing")
PER_SENDER = replace(SUPPORT, conversation_per="sender")

_numbers = itertools.count()


def verified(address=ANN):
    """Return the headers of a mail whose sender the receiving server has checked."""
    result = f"mx; dmarc=pass header.from={address.partition('@')[2]}"
    return {"From": address, "Authentication_Results": result}


class IntakeShop(Shop):
    """Hands mail to a node, and reads what it has stored."""

    def __init__(self, here):
        super().__init__(here.node, here.everybody.get("root"), here.everybody)
        self.here, self.intake = here, self.services.component(Intake)

    async def receive(self, content="Where is my tent?", mailbox=None, **headers):
        """By default, the mail arrives in the mailbox `support`, in its configured mode."""
        mailbox = mailbox or (PER_SENDER if self._is_per_sender() else SUPPORT)
        raw = mail(content, **{"Message_ID": f"<{next(_numbers)}@home.example>"} | headers)
        return await self.intake.receive(mailbox, raw)

    def _is_per_sender(self):
        boxes = self.services.config.mailboxes
        return any((box.id, box.conversation_per) == (SUPPORT.id, "sender") for box in boxes)

    async def customers(self, address=ANN, mailbox=SUPPORT):
        """Return an address's conversations, oldest first."""
        table = ChannelAddressTable
        is_own = (table.channel == mailbox.channel) & (table.address == address)
        query = table.select(table.customer).where(is_own).order_by(table.id)
        return [name for (name,) in await self.store.read(fetch_rows, query)]

    async def customer(self, address=ANN, mailbox=SUPPORT):
        """Return an address's newest conversation, or None."""
        return next(reversed(await self.customers(address, mailbox)), None)

    async def messages(self, customer=None):
        """By default, return those of all of Ann's conversations."""
        names = [customer] if customer else await self.customers()
        return [one for name in names for one in await self.stored_messages(name)]

    async def texts(self, customer=None):
        return [message.msg for message in await self.messages(customer)]

    async def mails(self, customer=None):
        names = [customer] if customer else await self.customers()
        return [
            one for name in names for one in await self.call(f"/api/conversations/{name}/mails")
        ]

    async def route(self, customer=None):
        return (await self.store.read(routes.list_recent, customer or await self.customer(), 1))[0]

    async def set_aside(self, who="root"):
        return (await self.call("/api/set-aside", who=who))["mails"]

    async def linked(self, customer, part="linked"):
        person = await self.call(f"/api/conversations/{customer}/person")
        return [one["conversation"] for one in person[part]]

    async def chat(self, address=ANN, *, is_verified=False, team=""):
        """Let a visitor ask and enter an address; return the visitor's name."""
        name = self.here["ann"].user
        await self.call("/api/messages", {"msg": "Hello", "route": {"team": team}}, "ann")
        await self.store.write(customer_profile.update, name, {"email": address})
        if is_verified:
            key = customer_profile.entered_address_key(self.store.name_hash, address)
            assert await self.store.write(customer_profile.verify_email, name, key)
        return name

    async def sent_key(self, customer, to=ANN, copies=()):
        """Record a mail of ours, and return its reply key."""
        key = make_key(self.store.name_hash, str(next(_numbers)))
        sent = sent_mails.SentMail(key, customer, SUPPORT.id, to, copies, SUPPORT.address)
        await self.store.write(sent_mails.add, sent)
        return sent.key

    async def reply(self, key, text, **headers):
        defaults = {"Subject": "Re: My order", "To": f"support+{key}@shop.example"}
        return await self.receive(text, **defaults | headers)


@contextlib.asynccontextmanager
async def open_shop(folder, mailboxes=(SUPPORT, SALES), **settings):
    """Only Sam is in the team of the mailbox `SALES`."""
    teams = [TeamConfig("billing", "Billing")]
    async with two_teams(folder, mailboxes=list(mailboxes), teams=teams, **settings) as here:
        await call(here, "root", "/api/teams/billing/members", {"user": "sam", "member": True})
        yield IntakeShop(here)
