"""A node with two mailboxes and restricted teams, seen through REST and its outgoing mail."""

import asyncio
import contextlib
import secrets
from typing import Any, NamedTuple

from tornado.httpclient import AsyncHTTPClient

from tests.features.email.model.ledger import MAILBOXES, MARK, Letter
from tests.features.email.model.sink import Sent, Sink
from tests.features.privacy.copies import places
from tests.support.accounts import PASSWORD, cheap_hashes, data_of, sign_in
from tests.support.client import eventually
from tests.support.jobs import SENDERS, keep_running
from tests.support.processes import PATIENCE_S
from tests.support.shop import Shop
from tests.web.one_node import GENEROUS
from tests.web.teams import call, configure
from tests.web.world import world
from zmqchat.config import MailboxConfig
from zmqchat.config.sections.teams import TeamConfig
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.models import EventTable, ScheduledMessageTable, fetch_rows
from zmqchat.store.outbound.event_queue import IS_ANSWER

AGENTS = {"sales": "anna", "support": "sam"}


class Conversation(NamedTuple):
    """What the desk shows."""

    last_seq: int
    contact: str
    seqs: dict[str, list[int]]  # of the messages whose own text has each mark


def to_raw(letter: Letter) -> bytes:
    sender = letter.via or letter.author
    # A form or a marketplace passes the check for its own domain.
    result = "pass" if letter.is_verified or letter.via else "fail"
    headers = {
        "Authentication-Results": f"mx; dmarc={result} header.from={sender.partition('@')[2]}",
        "From": sender,
        "Reply-To": letter.author if letter.via else "",
        "To": ", ".join(letter.to),
        "Cc": ", ".join(letter.cc),
        "Subject": letter.prefix + letter.topic,
        "Message-ID": letter.ids[-1],
        "In-Reply-To": "".join(letter.ids[-2:-1]),
        "References": "\n ".join(letter.ids[:-1]),
        **letter.headers,
    }
    lines = [f"{name}: {value}" for name, value in headers.items() if value]
    return "\n".join([*lines, "", letter.text]).replace("\n", "\r\n").encode()


class ModelShop(Shop):
    """``rows`` and ``conversations`` are those of the last `look`."""

    def __init__(self, here, db, sink: Sink) -> None:
        super().__init__(here.node, here["root"], here.everybody)
        self.sent = sink.sent
        self.rows: dict[str, Any] = {}
        self.conversations: dict[str, Conversation] = {}
        self._db = db
        self._tokens: dict[str, str] = {}

    async def post(self, letter: Letter, mailbox: str) -> None:
        path = f"/api/mailboxes/{mailbox}"
        if mailbox not in self._tokens:
            self._tokens[mailbox] = (await self.call(f"{path}/token", {}))["token"]
        token, letter.raw = self._tokens[mailbox], to_raw(letter)
        response = await AsyncHTTPClient().fetch(
            f"{self.url}{path}/mail",
            method="POST",
            body=letter.raw,
            headers={"Authorization": f"Bearer {token}", "Content-Type": "message/rfc822"},
            request_timeout=PATIENCE_S,
            raise_error=False,
        )
        data_of(response)

    async def look(self) -> None:
        self.rows = await self.list_rows("all")
        known, self.conversations = self.conversations, {}
        for name, row in self.rows.items():
            is_current = name in known and known[name].last_seq == row["lastSeq"]
            self.conversations[name] = known[name] if is_current else await self._read(name)

    async def _read(self, name: str) -> Conversation:
        seqs: dict[str, list[int]] = {}
        for message in await self.call(f"/chatMsg/getHistoryChat/{name}?limit=500"):
            for mark in [one for one in MARK.findall(message["msg"]) if "text" in one][:1]:
                seqs.setdefault(mark, []).append(message["seq"])
        channel = (await self.delivery(name))["channel"]  # a chat may have none
        return Conversation(self.rows[name]["lastSeq"], channel["to"] if channel else "", seqs)

    def find(self, mark: str) -> list[str]:
        """Return the conversation of each message that is this letter."""
        return [name for name, one in self.conversations.items() for _ in one.seqs.get(mark, ())]

    async def list_rows(self, which: str, who: str = "") -> dict[str, Any]:
        rows = await self.call(f"/api/conversations?list={which}&limit=1000", who=who)
        return {row["conversation"]: row for row in rows}

    async def read_states(self) -> dict[str, tuple[str, str | None]]:
        cases = {name: row["case"] for name, row in (await self.list_rows("all")).items()}
        return {name: (case["status"], case["waitingSince"]) for name, case in cases.items()}

    async def list_aside(self, who: str = "") -> dict[str, int]:
        """Return the ids of the mails that were set aside, by mark."""
        page = await self.call("/api/set-aside", who=who)
        assert not page["hasMore"]
        return {MARK.findall(one["preview"])[0]: one["id"] for one in page["mails"]}

    async def count_aside(self, who: str) -> int:
        return (await self.call("/api/set-aside/counts", who=who))["total"]

    async def send_letter(self, who: str, **body) -> str:
        """Skip the time for Undo, and return the letter's conversation."""
        client_id = secrets.token_hex(8)
        await self.call("/api/letters", {"clientId": client_id, **body}, who)
        receipt = await self.call(f"/api/messages/scheduled/{client_id}", {"act": "deliver"}, who)
        return receipt["message"]["conversation"]

    async def upload(self, who: str, conversation: str, name: str, body: bytes) -> dict[str, Any]:
        person = self.people[who]
        response = await AsyncHTTPClient().fetch(
            f"{self.url}/api/files/{conversation}?name={name}",
            method="POST",
            body=body,
            headers={
                **person.headers,
                "X-XSRF-Token": person.xsrf,
                "Content-Type": "application/pdf",
            },
            request_timeout=PATIENCE_S,
            raise_error=False,
        )
        return {field: data_of(response)[field] for field in ("id", "name", "bytes")}

    async def end_hold(self, letter_id: str) -> None:
        """Let the time for Undo pass."""

        def make_due(transactions) -> None:
            table = ScheduledMessageTable
            query = table.update(due_at=1).where(table.client_id == letter_id)
            with transactions.write():
                query.execute(transactions.database)

        await self.store.write(make_due)
        await self.node.jobs.run("deliver scheduled messages")

    async def await_sent(self, name: str, mark: str) -> Sent | None:
        """Wait until the newest answer has left, or has failed."""
        await self.look()
        (seq,) = self.conversations[name].seqs[mark]

        async def read_state():
            states = (await self.delivery(name))["states"]
            return next((one["state"] for one in states if one["seq"] == seq), None)

        await eventually(read_state, lambda state: state in ("sent", "failed"))
        return next((one for one in reversed(self.sent) if mark in one.marks), None)

    async def await_empty_queue(self) -> None:
        """Wait until every answer has left, or needs no e-mail."""
        queued = EventTable.select(EventTable.id).where(IS_ANSWER)
        await eventually(lambda: self.store.read(fetch_rows, queued), [])

    async def erase(self, name: str) -> None:
        path, body = f"/api/customers/{name}/erasure", {"confirm": "erase"}
        await eventually(  # on a busy machine, it can time out on the lock, and asks for a retry
            lambda: self.ask(path, body), lambda got: got.code != 503 and data_of(got)["done"]
        )
        self.conversations.clear()

    async def search_database(self, *words: str) -> set[str]:
        return await asyncio.to_thread(places, self._db, *words)


def _make_mailbox(name: str, port: int) -> MailboxConfig:
    address, *aliases = (address for address, one in MAILBOXES.items() if one == name)
    settings = {"id": name, "address": address, "team": name, "trusted_server": "mx"}
    settings |= {"smtp_server": f"127.0.0.1:{port}", "smtp_security": "none"}
    return MailboxConfig(**settings, conversation_per="thread", aliases=aliases)


@contextlib.asynccontextmanager
async def open_shop(folder, db, **extra):
    keep_running(SENDERS, "record undeliverable answers")
    asyncio.get_running_loop().set_debug(False)  # too slow for this many requests
    with Sink() as sink:
        settings = {
            "database": db.url,
            "limits": GENEROUS,
            "teams": [TeamConfig(name, name) for name in AGENTS],
            "mailboxes": [_make_mailbox(name, sink.port) for name in AGENTS],
        }
        async with world(folder, settings | extra) as here:
            with cheap_hashes():
                store = here.node.services.store
                await store.write(accounts.add_user, "sam", role=Role.AGENT, password=PASSWORD)
            here.everybody["sam"] = await sign_in(here.url, "sam")
            for team, user in AGENTS.items():
                change = {"user": user, "member": True}
                await call(here, "root", f"/api/teams/{team}/members", change)
            await configure(here, "routing/-", visibility="teams")
            yield ModelShop(here, db, sink)
