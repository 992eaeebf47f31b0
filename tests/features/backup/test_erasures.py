"""A restore repeats every erasure since the backup, and leaves everybody else's data complete."""

import asyncio
import contextlib
import itertools
import os
import random
import re

import pytest
import yaml
from click.testing import CliRunner
from msgspec.structs import replace

from tests.features.email.intake.shop import ANN, SALES, SUPPORT, TOM, open_shop, verified
from tests.features.persons.customers import Customers
from tests.store.stores import draft, store_draft
from tests.support.client import eventually
from zmqchat.cli.privacy import erase
from zmqchat.features.backup import backup
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.features.search.service import Search
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.channels import addresses
from zmqchat.store.db.transactions import open_database
from zmqchat.store.models import fetch_rows, table_name, tables

pytestmark = pytest.mark.long

SEEDS = range(int(os.environ.get("ZMQCHAT_RESTORE_SEEDS", "3")))
THREADED = replace(SUPPORT, conversation_per="thread")
UNTHREADED = replace(SALES, conversation_per="sender")
DERIVED = {table_name(model) for model in tables() if model.is_derived}  # a backup may omit them
# Texts, addresses and account names.
MARK = re.compile(r"text\d+x|\w+@home\.example|v-\w+-[0-9a-f]{16}|(?:guest|shop:|staff)\d+x")


class Story:
    """Adds and erases people's data on a node. A person is an e-mail address."""

    def __init__(self, shop, folder):
        self.shop, self.folder, self.store = shop, folder, shop.store
        self.customers = Customers(shop.store, Search(shop.store))
        self.names = {}  # the person, by account name
        self.texts = {}  # the person, by text
        self._numbers = itertools.count()

    def _mark(self, prefix):
        return f"{prefix}{next(self._numbers)}x"

    def _text(self, person):
        self.texts[text := self._mark("text")] = person
        return text

    async def _chat(self, person, name):
        self.names[name] = person
        await store_draft(self.store, draft(name, self._text(person)))
        return name

    async def visitor(self, person):
        """The address is only typed."""
        return await self._chat(person, await self.customers.visitor(self._mark("guest"), person))

    async def site_user(self, person):
        name = await self.customers.visitor(self._mark("shop:"), "")
        await self.customers.verify_by_site(name, person)
        return await self._chat(person, name)

    async def messenger_user(self, person):
        contact = addresses.Contact("telegram", "telegram-shop", self._mark(""))
        name = await self.customers.in_transaction(addresses.get_or_create, contact)
        return await self._chat(person, name)

    async def thread(self, person, mailbox=THREADED, **headers):
        text = self._text(person)
        await self.shop.receive(text, mailbox, Subject=text, **verified(person), **headers)
        found = await self.store.read(addresses.find_all, person)
        self.names |= {one.customer: person for one in found}
        return found[-1].customer

    async def unthreaded_mail(self, person):
        await self.thread(person, UNTHREADED)

    async def copy(self, person):
        await self.thread(TOM, Cc=person)

    async def spam(self, person):
        await self.shop.receive(self._text(person), THREADED, From=person, Subject="[SPAM] Hello")

    async def letter(self, person):
        text = self._text(person)
        letter = {"clientId": text, "mailbox": THREADED.id, "subject": "Offer", "msg": text}
        later = self.shop.services.clock.now_ms() + 3_600_000
        await self.shop.call("/api/letters", letter | {"to": person, "deliverAt": later})

    async def letter_draft(self, person):
        content = {"kind": "new", "to": person}
        path = f"/api/drafts/{self._mark('d')}"
        await self.shop.call(path, {"version": "desk.1", "content": content})

    async def colleague(self, customer, role):
        name = self._mark("staff")
        await self.store.write(accounts.add_user, name, role=role, password=None)
        await store_draft(self.store, draft(customer, "An answer", agent=name))
        return name

    async def link(self, name, other):
        body = {"act": "link", "conversation": other}
        assert (await self.shop.ask(f"/api/conversations/{name}/person", body)).code < 500

    async def erase_by_request(self, name, **more):
        """The desk sends this request too, without an address."""
        path, body = f"/api/customers/{name}/erasure", {"confirm": "erase", **more}
        await eventually(lambda: self.shop.call(path, body), lambda one: one["done"])

    async def erase_by_command(self, *args):
        file, nodes = self.folder / "nodes.yaml", [{"name": "n1", "http": "127.0.0.1:0"}]
        file.write_text(yaml.safe_dump({"nodes": nodes, "database": self.shop.here.database}))
        args = ["--config", str(file), "--yes", *args]
        result = await asyncio.to_thread(CliRunner().invoke, erase, args, standalone_mode=False)
        assert result.exception is None, result.output

    async def list_names(self, person):
        names = [name for name, owner in self.names.items() if owner == person]
        return [name for name in names if await self.store.read(accounts.find, name)]

    async def add_randomly(self, rng, people, count):
        chats = (self.visitor, self.site_user, self.messenger_user)
        mails = (self.thread, self.thread, self.thread, self.unthreaded_mail)
        traces = (self.copy, self.spam, self.letter, self.letter_draft)
        for person in rng.choices(people, k=count):
            await rng.choice(chats + mails + traces)(person)
            if len(names := await self.list_names(person)) > 1 and rng.random() < 0.4:
                await self.link(*rng.sample(names, 2))

    async def erase_randomly(self, rng, person):
        routes = [
            lambda: self.erase_by_request("shop:none", email=person),
            lambda: self.erase_by_command("--email", person),
        ]
        if names := await self.list_names(person):
            name = rng.choice(names)
            routes += [
                lambda: self.erase_by_request(name),
                lambda: self.erase_by_request(name, email=person),
                lambda: self.erase_by_command("--user", name),
                lambda: self.erase_by_command("--user", name, "--linked"),
            ]
        await rng.choice(routes)()


@contextlib.asynccontextmanager
async def open_story(folder, db):
    async with open_shop(folder, (THREADED, UNTHREADED), database=db.url) as shop:
        yield Story(shop, folder)


async def save(db, file):
    await asyncio.to_thread(backup.save, db.url, file)
    return file


async def restore(db, file):
    """Return the number of erasures in the report."""
    carried = await asyncio.to_thread(backup.restore, db.url, DATA, file, desk="super_admin")
    return carried.erasures


def find_marks(db):
    """Return each mark with its tables. The originals of other people's mail are never changed."""
    with open_database(db.url) as transactions:
        return {
            (mark, table_name(model))
            for model in tables()
            if table_name(model) != "mail_chunk"
            for mark in MARK.findall(str(fetch_rows(transactions.database, model.select())))
        }


def export(db, names):
    with open_database(db.url) as transactions:
        assert not any(privacy.count_orphans(transactions, DATA).values())
        records = {name: list(privacy.export(transactions, DATA, name)) for name in names}
    return {name: [one for one in own if one["kind"] != "audit"] for name, own in records.items()}


@pytest.mark.parametrize("seed", SEEDS)
async def test_random_erasures(tmp_path, db, seed):
    rng = random.Random(seed)
    *leaving, bystander = people = [f"p{number}@home.example" for number in range(4)]
    async with open_story(tmp_path, db) as story:
        await story.thread(bystander)
        await story.add_randomly(rng, people, rng.randint(6, 20))
        customer = await story.visitor(TOM)
        staff = [await story.colleague(customer, role) for role in (Role.AGENT, Role.ADMIN)]
        if rng.random() < 0.5:  # this person may return, and be erased again
            await story.erase_randomly(rng, leaving[0])
            await story.add_randomly(rng, leaving[:1], 3)
        kept = await story.list_names(bystander)
        exported = export(db, kept)
        file = await save(db, tmp_path / "backup")
        saved = {(mark, table) for mark, table in find_marks(db) if table not in DERIVED}

        await story.add_randomly(rng, people, rng.randint(0, 6))
        before = find_marks(db)
        for person in rng.choices(leaving, k=rng.randint(1, 5)):
            await story.erase_randomly(rng, person)
        for name in rng.sample(staff, rng.randint(0, 2)):
            await story.erase_by_command("--user", name)
    erased = before - find_marks(db)
    own = {bystander, *kept, *(text for text, one in story.texts.items() if one == bystander)}

    for _ in range(2):  # the first restore must pass the erasures on
        await restore(db, file)
        restored = find_marks(db)
        assert restored & erased == set()
        # A later conversation can make an erasure spare an address that a restore then removes.
        lost = {mark for mark, _ in saved - restored} - {mark for mark, _ in erased} - {*leaving}
        assert lost == set()
        assert {one for one in saved - restored if one[0] in own} == set()
        assert export(db, kept) == exported


async def test_the_report_counts_people(tmp_path, db):
    async with open_story(tmp_path, db) as story:
        for add in (story.thread, story.thread, story.unthreaded_mail, story.site_user, story.spam):
            await add(ANN)
        visitor = await story.visitor(TOM)
        await story.spam("eve@home.example")
        file = await save(db, tmp_path / "backup")
        for address in (ANN, "eve@home.example", "unknown@home.example"):
            await story.erase_by_command("--email", address)
        await story.erase_by_request(visitor)
    assert await restore(db, file) == 3


@pytest.mark.parametrize("kind", ["thread", "site_user"])
async def test_the_erased_conversation_is_newer_than_the_backup(tmp_path, db, kind):
    async with open_story(tmp_path, db) as story:
        for add in (story.copy, story.spam, story.letter):
            await add(ANN)
        file = await save(db, tmp_path / "backup")
        await story.erase_by_request(await getattr(story, kind)(ANN))
    assert await restore(db, file) == 1
    assert ANN not in dict(find_marks(db))


@pytest.mark.parametrize("is_shared", [False, True])
@pytest.mark.parametrize("route", ["request", "command"])
async def test_a_restore_erases_the_mail_that_went_with_an_account(tmp_path, db, route, is_shared):
    async with open_story(tmp_path, db) as story:
        await story.thread(ANN)
        await story.unthreaded_mail(ANN)
        if is_shared:
            await story.site_user(ANN)
        others = set(story.texts)
        file = await save(db, tmp_path / "backup")
        name = await story.site_user(ANN)  # the backup does not know whose address it is
        if route == "request":
            await story.erase_by_request(name)
        else:
            await story.erase_by_command("--user", name)
    await restore(db, file)
    assert dict(find_marks(db)).keys() & story.texts.keys() == (others if is_shared else set())


async def test_a_repeated_erasure_does_not_reach_a_later_backup(tmp_path, db):
    async with open_story(tmp_path, db) as story:
        await story.thread(ANN)
        await story.spam(ANN)
        older = await save(db, tmp_path / "older")
        await story.erase_by_command("--email", ANN)
        await story.letter(ANN)
        newer = await save(db, tmp_path / "newer")
    assert [await restore(db, file) for file in (older, newer)] == [1, 0]
    assert (ANN, "scheduled_message") in find_marks(db)
