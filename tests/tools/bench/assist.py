"""The scenario ``assist``: the load of ``steady``, while the language model and the shop hang.

Phases with and without asking agents alternate. The agents and both endpoints share the process
that measures the latency, so their own work counts against the nodes.
"""

import asyncio
import contextlib
import json
import random
import tempfile
from collections import Counter
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import uvloop

from tests.support.accounts import Person, ask, cookie_of, data_of
from tests.support.language_models.mock import MockModel
from tests.support.order_server import OrderServer, order_server
from tests.tools.bench.builds import CHECKOUT
from tests.tools.bench.clients import customer_name
from tests.tools.bench.load import Figures, Meter, catch_up, pace, settle
from tests.tools.bench.relay import Latencies, Sessions, percentiles, users
from tests.tools.bench.scenarios import PACED_CUSTOMERS, STEADY_RATE
from tests.tools.bench.servers import BenchError, Servers, cluster, pin
from tests.tools.bench.settings import Settings
from tests.tools.bench.texts import texts
from zmqchat.protocol.client_events import Role
from zmqchat.store.accounts import accounts
from zmqchat.store.db.transactions import open_database

MAX_AGENTS = 50  # --agents can lower it
REPLIES = 50
ROUNDS = 2
PHASE_FACTOR = 3  # times --seconds, so that a phase outlasts the shop's timeout
# Fractions of a phase: 0 to 5 s before each click, and 5 to 15 s until an agent cancels.
PAUSE, PATIENCE = (0, 1 / 3), (1 / 3, 1)
ACTIONS = {
    "translation": {"seq": 1, "language": "de"},
    "answer": {"text": "It leaves on Monday.", "agentLanguage": "en"},
    "draft": {"language": "en"},
    "summary": {"language": "en"},
}
ADDRESS = {"email": "ann@home.example"}  # of every customer
OUTCOMES = {"busy": "refused", "timeout": "timed_out", "failed": "timed_out"}
COUNTS = ("asked", "hung", "refused", "timed_out")


class AskingAgent:
    """Asks for a customer's orders and for the model's help, gives up, and takes the next one."""

    def __init__(self, url: str, person: Person, counts: Counter[str]) -> None:
        self._address, self._person, self._counts = urlsplit(url), person, counts
        self._random = random.Random(person.user)

    async def work(self, phase_s: float) -> None:
        while True:
            await asyncio.sleep(phase_s * self._random.uniform(*PAUSE))
            path = f"/api/conversations/{customer_name(self._random.randint(1, PACED_CUSTOMERS))}"
            action, body = self._random.choice(list(ACTIONS.items()))
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(phase_s * self._random.uniform(*PATIENCE)):
                    await asyncio.gather(
                        self._ask("shop", f"{path}/orders", ADDRESS),
                        self._ask("model", f"{path}/assist/{action}", body),
                    )

    async def _ask(self, endpoint: str, path: str, body: object) -> None:
        self._counts[f"{endpoint}_asked"] += 1
        response = await self._post(path, json.dumps(body))
        data = response.get("data") or {}
        if (outcome := OUTCOMES.get(data.get("reason") or data.get("state"))) is None:
            raise BenchError(f"{path}: expected a refusal or a timeout, got {response}")
        self._counts[f"{endpoint}_{outcome}"] += 1

    async def _post(self, path: str, body: str) -> Any:
        """Unlike Tornado's client, this closes the connection when it is cancelled."""
        headers = {**self._person.headers, "Host": self._address.netloc}
        headers |= {"Connection": "close", "Content-Length": str(len(body))}
        head = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        reader, writer = await asyncio.open_connection(self._address.hostname, self._address.port)
        with contextlib.closing(writer):
            writer.write(f"POST {path} HTTP/1.1\r\n{head}\r\n{body}".encode())
            return json.loads((await reader.read()).partition(b"\r\n\r\n")[2])


def assist_light(settings: Settings, folder: Path) -> dict[str, Figures]:
    """The same with one message per agent and second."""
    figures = assist(settings, folder, rate=MAX_AGENTS)
    return {"assist_light_without": figures["assist_without"], "assist_light": figures["assist"]}


def assist(settings: Settings, folder: Path, rate: int = STEADY_RATE) -> dict[str, Figures]:
    if settings.build != CHECKOUT or settings.shop or settings.stored:
        raise BenchError("assist cannot run with --build, --shop or --stored")
    settings = settings._replace(auth="accounts", seconds=settings.seconds * PHASE_FACTOR)
    with (
        tempfile.TemporaryDirectory(dir=folder) as name,
        MockModel() as model,
        order_server(Path(name)) as shop,
        cluster(Path(name), settings, assist=model.config, orders=shop.settings) as servers,
    ):
        if settings.pin:
            pin(servers.processes)
        return uvloop.run(_measure(servers, settings, model, shop, rate))


async def _sign_in(servers: Servers, name: str, role: Role) -> Person:
    with open_database(f"sqlite:///{servers.database}") as transactions:
        accounts.add_user(transactions, name, role=role, password=None)
        link = accounts.create_link(transactions, name)
    response = await ask(f"{servers.entrances['n1'].url}/api/sign-in", body={"link": link})
    return Person(name, {"Cookie": cookie_of(response), "X-XSRF-Token": data_of(response)["xsrf"]})


async def _set_up(servers: Servers, agents: int, counts: Counter[str]) -> list[AskingAgent]:
    urls = [entrance.url for entrance in servers.entrances.values()]
    admin = await _sign_in(servers, "greta", Role.ADMIN)
    data_of(await ask(f"{urls[0]}/api/assist/test", admin, {}))
    for number, text in enumerate(texts(REPLIES)):
        data_of(
            await ask(
                f"{urls[0]}/api/replies", admin, {"name": f"r{number}", "texts": {"en": text}}
            )
        )
    for user in users(PACED_CUSTOMERS, 0):
        data_of(await ask(f"{urls[0]}/api/customers/{user}", admin, ADDRESS))
    people = [await _sign_in(servers, f"agent{number}", Role.AGENT) for number in range(agents)]
    return [AskingAgent(urls[i % len(urls)], person, counts) for i, person in enumerate(people)]


async def _keep_asking(agents: list[AskingAgent], seconds: float) -> None:
    with contextlib.suppress(TimeoutError):
        async with asyncio.timeout(seconds):
            await asyncio.gather(*(agent.work(seconds) for agent in agents))


async def _measure(
    servers: Servers, settings: Settings, model: MockModel, shop: OrderServer, rate: int
) -> dict[str, Figures]:
    counts = Counter({f"{one}_{count}": 0 for one in ("model", "shop") for count in COUNTS})
    latencies, size = Latencies(), min(int(rate * settings.seconds), settings.messages)
    sessions = await Sessions.open(servers, PACED_CUSTOMERS, settings, arrived=latencies.arrived)

    async def chat(count: int) -> None:
        latencies.seconds.clear()
        await pace(sessions.customers, rate, count, latencies.send)
        await settle(sessions.missing)

    await chat(STEADY_RATE)  # warms up, and gives every conversation messages
    agents = await _set_up(servers, min(settings.agents, MAX_AGENTS), counts)
    phases = {"assist_without": [], "assist": agents}
    model.hang()
    samples, cpu_s = {name: [] for name in phases}, Counter()
    for name in list(phases) * ROUNDS:
        await catch_up(servers)
        shop.responding.clear()
        meter = Meter(servers.processes)
        await asyncio.gather(chat(size), _keep_asking(phases[name], size / rate))
        samples[name] += latencies.seconds
        cpu_s[name] += sum(meter.cpu_s().values())
        shop.responding.set()  # so that no lookup lasts into the next phase
        await settle(lambda: model.hanging)
    counts.update(model_hung=len(model.requests), shop_hung=len(shop.requests))
    result = {
        name: {"messages": len(found), **percentiles(found), "cpu_s": cpu_s[name]}
        for name, found in samples.items()
    }
    return result | {"assist": await sessions.finish({**result["assist"], **counts}, settings)}
