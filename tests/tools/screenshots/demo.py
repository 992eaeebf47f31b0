"""Runs the shop of ``shop/story.yaml``: a cluster that is set up and filled through its API."""

from __future__ import annotations

import contextlib
import json
import random
import urllib.error
import urllib.request
from collections.abc import Iterator
from datetime import datetime, time, timedelta
from email.message import EmailMessage
from pathlib import Path
from typing import Any
from zoneinfo import ZoneInfo

import jwt
import yaml
from aiosmtpd.controller import Controller

from tests.support.accounts import (
    PASSWORD,
    Person,
    ask,
    bearer,
    cheap_hashes,
    connected,
    cookie_of,
    data_of,
)
from tests.support.client import DESK
from tests.support.cluster_processes import ClusterProcesses
from tests.support.loop_thread import LoopThread
from tests.support.ports import free_ports
from tests.support.processes import PATIENCE_S
from tests.tools.screenshots.clock import Clock
from tests.tools.screenshots.mail import MailCustomer
from zmqchat.client.events import encode
from zmqchat.protocol.cases import Rating
from zmqchat.protocol.client_events import ClientEvent, MarkRead, Rate, Role
from zmqchat.store.accounts import accounts
from zmqchat.store.channels import addresses
from zmqchat.store.db.transactions import open_database

SHOP = Path(__file__).with_name("shop")
STORY = yaml.safe_load((SHOP / "story.yaml").read_text(encoding="utf-8"))
SITE = "alder"
ORIGIN = STORY["settings"][f"site/{SITE}"]["origins"][0]
ADMIN = next(iter(STORY["agents"]))
ZONE = ZoneInfo(STORY["settings"]["support/-"]["hours.time_zone"])
USER_AGENT = "Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) Chrome/148.0.0.0 Safari/537.36"
NOW = datetime(2026, 6, 11, 14, 32, tzinfo=ZONE)  # a Thursday
# Conversations per day, up to this morning: the statistics compare two whole weeks.
EARLIER_DAYS = (24, 21, 19, 22, 17, 12, 8, 29, 24, 26, 21, 23, 14, 9, 6, 6, 6, 12)


class Demo:
    """The shop's cluster, with its agents. ``files`` are the pictures to upload, by name."""

    def __init__(
        self, cluster: ClusterProcesses, clock: Clock, thread: LoopThread, files: dict[str, bytes]
    ) -> None:
        self.clock = clock
        self.files = files
        self.agents: dict[str, Person] = {}
        self.labels: dict[str, int] = {}
        self.today: list[Conversation] = []
        self.sockets = contextlib.ExitStack()
        self._cluster = cluster
        self._thread = thread
        self._secret = ""

    @property
    def url(self) -> str:
        return self._cluster.urls[0]

    def post(self, by: Person | None, path: str, upload: bytes = b"", **fields: object) -> Any:
        headers = {**by.headers, "X-XSRF-Token": by.xsrf} if by else {}
        body = upload or json.dumps(fields).encode()
        request = urllib.request.Request(f"{self.url}/api/{path}", body, headers)
        try:
            with urllib.request.urlopen(request, timeout=PATIENCE_S) as response:
                return json.load(response)["data"]
        except urllib.error.HTTPError as error:
            raise AssertionError(f"{path}: {error.read().decode()}") from None

    def connect(self, person: Person, *events: ClientEvent) -> None:
        """Keep a person online until `sockets` is closed, and send these events."""
        client = self._thread.wait(connected(self.url, person))
        self.sockets.callback(lambda: self._thread.wait(client.close()))
        for event in events:
            self._thread.wait(client.send_raw(encode(event)))

    def site_token(self, claims: dict[str, Any]) -> str:
        claims = {**claims, "iss": SITE, "exp": int(self.clock.time()) + 240}
        return jwt.encode(claims, self._secret)

    def set_up(self) -> None:
        """Create the team, the settings, the labels and the saved replies."""
        with cheap_hashes(), open_database(f"sqlite:///{self._cluster.database}") as database:
            for user, agent in STORY["agents"].items():
                role = Role.ADMIN if user == ADMIN else Role.AGENT
                accounts.add_user(
                    database, user, role=role, display_name=agent["name"], password=PASSWORD
                )
        self._sign_in()
        admin = self.agents[ADMIN]
        for card, changes in STORY["settings"].items():
            self.post(admin, f"settings/{card}", changes=changes)
        logo = self.post(admin, "pictures", self.files["logo.png"])["url"]
        self.post(admin, f"settings/site/{SITE}", changes={"look.logo": logo})
        self._secret = self.post(admin, f"settings/site/{SITE}/secret")["secret"]
        self.post(admin, "setup/finish")
        for user, agent in STORY["agents"].items():
            profile = {"email": f"{user}@alder.example", "currentPassword": PASSWORD}
            self.post(self.agents[user], "profile", isPublic=True, **profile)
            for team in agent["teams"]:
                self.post(admin, f"teams/{team}/members", user=user, member=True)
        for name in STORY["labels"]:
            self.labels[name] = self.post(admin, "labels", name=name)["id"]
        for reply in STORY["replies"]:
            self.post(admin, "replies", **reply)

    def find_mail_customer(self, address: str) -> str:
        with open_database(f"sqlite:///{self._cluster.database}") as transactions:
            return addresses.find_all(transactions.database, address)[0].customer

    def play_earlier_days(self) -> None:
        """Play short conversations that are answered, closed and often rated."""
        chance, parts = random.Random(1), STORY["earlier"]
        names = [f"{a} {b}" for a in parts["first_names"] for b in parts["last_names"]]
        chance.shuffle(names)
        for days_ago, count in zip(range(len(EARLIER_DAYS))[::-1], EARLIER_DAYS, strict=True):
            opening = NOW.replace(hour=11 if days_ago else 9, minute=0) - timedelta(days_ago)
            for agent in self.agents.values():  # sign-ins don't last overnight
                self.post(agent, "sign-out")
            self.clock.set(opening)
            self._sign_in()
            for number in range(count):
                label, page, question, answer = chance.choice(parts["topics"])
                agent = chance.choice(list(self.agents.values()))
                asked = opening + timedelta(hours=4) * number / count
                self.clock.set(asked)
                chat = Conversation(self, names.pop(), page)
                chat.say(chat.customer, question)
                wait_s = chance.lognormvariate(4.2 if days_ago > 10 else 3.9, 0.6)
                self.clock.set(asked + timedelta(seconds=wait_s))
                chat.say(agent, answer)
                chat.label(agent, label)
                chat.act(agent, "done")
                if chance.random() < 0.5:
                    rating = Rating.GOOD if chance.random() < 0.92 else Rating.BAD
                    self.connect(chat.customer, Rate(rating, chance.choice(parts[rating])))
                    self.sockets.close()

    def play_today(self, thread: MailConversation) -> None:
        """Play the open conversations, up to `NOW`."""
        steps = [(thread, *step) for step in STORY["thread"]["steps"]]
        for story in STORY["today"]:
            chat = Conversation(self, story["name"], story["page"], story.get("fields"))
            self.today.append(chat)
            steps += [(chat, *step) for step in story["steps"]]
        steps.sort(key=lambda step: step[1])
        for number, (chat, at, who, action, *arguments) in enumerate(steps):
            minute = datetime.combine(NOW, time.fromisoformat(at), ZONE)
            self.clock.set(minute + timedelta(minutes=number / len(steps)))  # keeps the order
            getattr(chat, action)(self.agents.get(who, chat.customer), *arguments)
        self.clock.set(NOW)

    def go_online(self) -> None:
        """Connect the colleagues, and the customers of the open conversations."""
        self._cluster.stop(*self._cluster.nodes)  # or they would report the jumps of the clock
        self._cluster.start(*self._cluster.nodes)
        self._cluster.await_all_joined()
        for agent in self.agents.values():
            self.connect(agent)
        for chat in self.today:
            self.connect(chat.customer, MarkRead(chat.customer.user, chat.last_seq))

    def _sign_in(self) -> None:
        for user in STORY["agents"]:
            body, headers = {"name": user, "password": PASSWORD}, {"User-Agent": USER_AGENT}
            response = self._thread.wait(ask(f"{self.url}/api/sign-in", body=body, **headers))
            headers["Cookie"] = cookie_of(response)
            self.agents[user] = Person(user, headers, data_of(response)["xsrf"])


class Conversation:
    """A signed-in customer of the shop, and the steps that a story can take."""

    def __init__(self, demo: Demo, name: str, page: str, fields: object = None) -> None:
        account = name.lower().replace(" ", ".")
        email = f"{account}@example.com"
        self.claims = {"sub": account, "name": name, "email": email, "fields": fields}
        granted = demo.post(None, "identity", token=demo.site_token(self.claims))
        self.customer = bearer(granted["user"], granted["token"])
        self.last_seq = 0
        self._demo = demo
        self._route = {"site": SITE, "page": ORIGIN + page}
        self._path = f"conversations/{self.customer.user}"

    def say(self, by: Person, text: str, file: str | None = None) -> None:
        receiver = DESK if by is self.customer else self.customer.user
        self._demo.post(by, "messages", msg=text, file=file, receiver=receiver, route=self._route)
        self.last_seq += 1

    def attach(self, by: Person, name: str) -> None:
        path = f"files/{self.customer.user}?name={name}"
        self.say(by, "", self._demo.post(by, path, self._demo.files[name])["id"])

    def note(self, by: Person, text: str) -> None:
        """Write a note, which the admin then reads."""
        entry = self._demo.post(by, f"{self._path}/entries", msg=text)["entry"]
        self._demo.post(self._demo.agents[ADMIN], "notifications/read", entries=[entry["id"]])

    def label(self, by: Person, name: str) -> None:
        self._demo.post(by, f"{self._path}/labels", add=[self._demo.labels[name]])

    def act(self, by: Person, action: str) -> None:
        self._demo.post(by, f"{self._path}/case", act=action, seen=by.user, seq=self.last_seq)


class MailConversation:
    """Connects the shop's mailbox, and plays the steps of a customer who writes to it."""

    def __init__(self, demo: Demo, customer: MailCustomer, smtp_server: str) -> None:
        admin, mailbox = demo.agents[ADMIN], {**STORY["mailbox"], "smtp_server": smtp_server}
        demo.post(admin, "settings/mailbox/hello", changes=mailbox)
        token = demo.post(admin, "mailboxes/hello/token")["token"]
        self.customer = customer
        self._demo = demo
        self._service = bearer("forwarding service", token)
        self._service.headers["Content-Type"] = "message/rfc822"
        self._answer: EmailMessage | None = None

    def write(self, by: MailCustomer, text: str) -> None:
        now = datetime.fromtimestamp(self._demo.clock.time(), ZONE)
        self._demo.post(self._service, "mailboxes/hello/mail", by.write(text, now, self._answer))

    def answer(self, by: Person, text: str) -> None:
        receiver = self._demo.find_mail_customer(self.customer.address)
        self._demo.post(by, "messages", msg=text, receiver=receiver)
        self._answer = self.customer.await_answer()


@contextlib.contextmanager
def running_demo(folder: Path, files: dict[str, bytes]) -> Iterator[Demo]:
    """Start three nodes and a mail server, and play the story."""
    clock = Clock(folder / "clock")
    clock.set(NOW - timedelta(len(EARLIER_DAYS)))
    customer = MailCustomer(STORY["thread"]["headers"])
    smtp = Controller(customer, "127.0.0.1", free_ports(1)[0])
    settings = {"cluster": SITE, "auth": {"mode": "accounts"}, "mail": {"internal": True}}
    with contextlib.ExitStack() as stack:
        smtp.start()
        stack.callback(smtp.stop)
        cluster = ClusterProcesses(folder, nodes=3, own_argv=clock.command, **settings)
        stack.enter_context(cluster)
        demo = Demo(cluster, clock, stack.enter_context(LoopThread("people", PATIENCE_S)), files)
        stack.enter_context(demo.sockets)
        demo.set_up()
        demo.play_earlier_days()
        # Only now, since mails would be overdue after each jump of the clock by a day.
        demo.play_today(MailConversation(demo, customer, f"127.0.0.1:{smtp.port}"))
        demo.go_online()
        yield demo
