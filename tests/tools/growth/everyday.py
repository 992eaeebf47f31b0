"""Does a shop's everyday work on a generated store, and counts what each operation costs."""

import asyncio
import contextlib
import itertools
import json
from collections.abc import AsyncIterator, Awaitable
from pathlib import Path
from typing import Any

import yaml
from tornado.httpclient import AsyncHTTPClient

from tests.support import accounts
from tests.support.browser.attachments import png
from tests.support.cluster_processes import NO_LIMITS
from tests.support.jobs import finish_woken_jobs, running
from tests.support.order_server import order_server
from tests.support.processes import PATIENCE_S
from tests.support.shop import Shop
from tests.tools.growth import history
from tests.tools.growth.work import Meter, Work, metered
from zmqchat.config import load
from zmqchat.demo.mail_sink import serve_mail
from zmqchat.features.installed import ROUTES
from zmqchat.web.auth.rights import Right

AGENT = "ben"  # sees only one team
# The query strings to try. Any other route is requested once, without one.
QUERIES = {
    "/api/conversations": [
        f"limit=20&{query}"
        for query in (
            "list=all",
            "list=mine",
            "list=waiting",
            "list=snoozed",
            "label=1",
            "label=4",
            "list=waiting&label=1",
            "list=snoozed&label=1",
            "order=wake",
            "order=wake&label=1",
            "order=queue",
            "order=queue&label=1",
            "order=queue&team=orders",
            f"contact={history.REGULAR}",
        )
    ],
    "/api/search": ["q=order", "q=zzqq", "q=regular+buyer", "q=post.example", "q=warehouse"],
    "/api/set-aside": ["", "before=999999999", "q=sale"],
    "/api/letter-defaults": ["mailbox=support", "conversation={user}"],
    "/api/conversation-count": ["list=waiting", "list=mine"],
    "/api/me/phone-link": ["origin=https://shop.example"],
    "/api/numbers/groups": ["by=agent", "by=team", "by=label", "by=channel"],
    "/api/numbers/conversations": ["figure=wait", "figure=conversations"],
}
CUSTOMER_ROUTES = {"/api/customers/{user}/articles", "/chatMsg/getWebSocketAddress/{user}"}
NOT_REQUESTED = {"/api/messengers/{messenger}/hook": "only a messenger calls it, during the set-up"}


async def measure(folder: Path) -> dict[str, Work]:
    """Run a node on the folder's ``chat.db``, and return the work by operation."""
    async with _open_day(folder, auto_assign=True) as day:
        await day.run()
    return day.costs


@contextlib.asynccontextmanager
async def as_admin(folder: Path) -> AsyncIterator[Day]:
    """Run a node on the folder's ``chat.db``, to count single requests."""
    async with _open_day(folder, auto_assign=False) as day:
        await day.run_jobs()
        day.shop.person = await accounts.sign_in(day.shop.url, history.ADMIN)
        yield day


@contextlib.asynccontextmanager
async def _open_day(folder: Path, *, auto_assign: bool) -> AsyncIterator[Day]:
    with metered() as meter:
        async with (
            _open_shop(folder, auto_assign=auto_assign) as shop,
            contextlib.AsyncExitStack() as sockets,
        ):
            yield Day(shop, meter, sockets)


@contextlib.asynccontextmanager
async def _open_shop(folder: Path, *, auto_assign: bool) -> AsyncIterator[Shop]:
    with order_server(folder) as orders:
        async with await asyncio.start_server(serve_mail, "127.0.0.1") as smtp:
            settings = history.settings(smtp.sockets[0].getsockname()[1]) | {
                "nodes": [{"name": "n1", "http": "127.0.0.1:0"}],
                "database": "sqlite:///chat.db",
                "limits": NO_LIMITS,
                "orders": orders.settings,
                "webhooks": [orders.settings],
                "retention": {"conversations_days": 3000},
            }
            settings["routing"]["auto_assign"] = auto_assign
            file = folder / "nodes.yaml"
            file.write_text(yaml.safe_dump(settings))
            config = load(file, {})
            async with running(config, config.nodes[0], None) as node:
                await node.join()
                yield Shop(node, accounts.ANONYMOUS)


class Day:
    """A shop whose operations are counted."""

    def __init__(self, shop: Shop, meter: Meter, sockets: contextlib.AsyncExitStack) -> None:
        self.costs: dict[str, Work] = {}
        self.shop = shop
        self._meter = meter
        self._sockets = sockets
        self._people: dict[str, accounts.Person] = {}
        shop.people = self._people

    async def run(self) -> None:
        await self.run_jobs()  # the second run replaces these counts, which include one-time work
        await self.run_jobs()
        for name in (history.ADMIN, AGENT):
            await self._count(f"sign in as {name}", self._sign_in(name))
        self.shop.person = self._people[history.ADMIN]
        chat = await self._chat()
        thread = await self._receive_mail()
        await self._get_all(chat, thread)
        await self._handle("chat", chat)
        await self._handle("thread", thread)

    async def count_request(self, path: str, body: object = None) -> tuple[Work, bytes]:
        """Return the work of a request that must succeed, and its response."""
        with self._meter.counting_calls():
            response = await self._count(path, self.shop.ask(path, body))
        assert response.code == 200, response.body
        return self.costs[path], response.body

    async def _count(self, name: str, operation: Awaitable[Any]) -> Any:
        await self._finish_jobs()
        self._meter.take()
        result = await operation
        await self._finish_jobs()
        self.costs[name] = self._meter.take()
        return result

    async def _finish_jobs(self) -> None:
        """Let woken jobs run at once, so that they do not count for a later operation."""
        for task in self.shop.node.jobs.tasks:
            task._min_s = 0
        await finish_woken_jobs(self.shop.node.jobs)

    async def run_jobs(self) -> None:
        jobs = self.shop.node.jobs
        for name in [*jobs.timed, *(task.name for task in jobs.tasks)]:
            # A webhook's job is named after its address, which has a random port.
            await self._count(f"job: {name.partition(' 127.0.0.1:')[0]}", jobs.run(name))

    async def _sign_in(self, name: str) -> None:
        self._people[name] = await accounts.sign_in(self.shop.url, name)
        await self._connect(name)

    async def _connect(self, who: str) -> None:
        client = await accounts.connected(self.shop.url, self._people[who])
        self._sockets.push_async_callback(client.close)

    async def _chat(self) -> str:
        visitor = await self._count("new visitor", accounts.visitor(self.shop.url))
        self._people["customer"] = visitor
        await self._count("connect a visitor", self._connect("customer"))
        for name in ("first message", "second message"):
            await self._count(name, self.shop.call("/api/messages", {"msg": name}, "customer"))
        return str(visitor.user)

    async def upload(self, path: str, body: bytes, headers: dict[str, str] | None = None) -> Any:
        admin = self.shop.person
        response = await AsyncHTTPClient().fetch(
            self.shop.url + path,
            method="POST",
            body=body,
            headers=headers or {**admin.headers, "X-XSRF-Token": admin.xsrf},
            request_timeout=PATIENCE_S,
        )
        return json.loads(response.body)["data"]

    async def _receive_mail(self) -> str:
        """Return the new thread of the regular customer."""
        token = (await self.shop.call("/api/mailboxes/support/token", {}))["token"]
        headers = {"Authorization": f"Bearer {token}", "Content-Type": "message/rfc822"}
        mails = {
            "newsletter": "From: news@mill.example\nPrecedence: bulk\nList-Id: <mill.example>",
            "mail from a stranger": "From: stranger@post.example",
            "mail from a regular": f"From: {history.REGULAR}\nMessage-ID: <1@post.example>",
            "reply by mail": f"From: {history.REGULAR}\nIn-Reply-To: <1@post.example>",
        }
        for name, head in mails.items():
            mail = f"{head}\nTo: support@shop.example\nSubject: Sale\n\nThis is a {name}.\n"
            upload = self.upload("/api/mailboxes/support/mail", mail.encode(), headers)
            await self._count(name, upload)
        threads = await self.shop.call(f"/api/conversations?contact={history.REGULAR}")
        return str(threads[0]["conversation"])

    async def _handle(self, kind: str, customer: str) -> None:
        case = f"/api/conversations/{customer}"
        notice = {"clientId": kind, "messages": [{"conversation": customer, "msg": "Fixed."}]}
        for name, path, body in (
            ("answer", "/api/messages", {"msg": "Tomorrow.", "receiver": customer}),
            ("add a note to", f"{case}/entries", {"msg": f"@{AGENT} for you"}),
            ("tag", f"{case}/labels", {"add": [1]}),
            ("close", f"{case}/case", {"act": "done", "seq": 3}),
            ("send a notice to", "/api/notices", notice),
            ("export", f"/api/customers/{customer}/export", None),
            ("erase", f"/api/customers/{customer}/erasure", {"confirm": "erase"}),
        ):
            response = await self._count(f"{name} a {kind}", self.shop.ask(path, body))
            assert response.code == 200, response.body

    async def _create_parameters(self, thread: str) -> dict[str, dict[str, object]]:
        """Return values for the parameters of paths, by the start of the path. Later ones win."""
        call = self.shop.call
        article = {
            "name": "sizes",
            "texts": {"en": "S to XL."},
            "public": True,
            "titles": {"en": "Sizes"},
        }
        await call("/api/replies", article)
        draft = "d" * 32
        await call(f"/api/drafts/{draft}", {"version": "a.1", "content": {"kind": "new"}})
        file = await self.upload(f"/api/files/{thread}?name=a.png", png())
        picture = await self.upload("/api/pictures", png())
        mails = await call(f"/api/conversations/{thread}/mails")
        set_aside = await call("/api/set-aside")
        return {
            "/": {"user": thread, "seq": 1, "mailbox": "support", "mail": mails[0]["id"]},
            "/api/articles/": {"slug": "sizes"},
            "/api/drafts/": {"id": draft},
            "/api/files/": {"id": file["id"]},
            "/api/pictures/": {"id": picture["url"].rpartition("/")[2]},
            "/api/replies/": {"id": (await call("/api/replies"))[0]["key"]},
            "/api/set-aside/": {"mail": set_aside["mails"][0]["id"]},
            "/api/sites/": {"name": "shop"},
            "/api/webhooks/": {"item": next(iter(self.shop.settings.webhooks))},
        }

    async def _get_all(self, chat: str, thread: str) -> None:
        parameters = await self._create_parameters(thread)
        failures = []
        for operation in ROUTES.operations:
            path = operation.path
            if operation.method != "GET" or path in NOT_REQUESTED:
                continue
            values: dict[str, object] = {}
            for start, more in parameters.items():
                if path.startswith(start):
                    values |= more
            callers = [history.ADMIN]
            if path in CUSTOMER_ROUTES:
                callers = ["customer"]
                values["user"] = chat
            elif operation.right is Right.AGENT and "{id}" not in path:  # those are the admin's
                callers.append(AGENT)
            for who, query in itertools.product(callers, QUERIES.get(path, [""])):
                name = f"GET {path}?{query} as {who}"
                request = self.shop.ask(f"{path}?{query}".format_map(values), who=who)
                response = await self._count(name, request)
                if response.code >= 400:
                    failures.append(f"{name}: {response.code} {response.body[:200]!r}")
        assert not failures, "\n".join(["give these a query or parameters that work:", *failures])
