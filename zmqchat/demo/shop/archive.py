"""Writes the stories for ``zmqchat import archive``; see docs/developers/archive-format.md."""

import collections
import hashlib
import json
from datetime import datetime, timedelta
from pathlib import Path

from zmqchat.demo.shop import content
from zmqchat.demo.shop.content import DOMAIN, FILES, MAILBOX, SITE
from zmqchat.demo.shop.stories import Step, Story, closed_stories, open_stories

_CHANNEL = f"mailbox-{MAILBOX}"

_Datasets = dict[str, list[dict[str, object]]]


def write_archive(folder: Path, now: datetime) -> None:
    datasets: _Datasets = collections.defaultdict(list)
    datasets["accounts"] = [
        {"name": user, "role": "agent", "displayName": agent["name"], "email": f"{user}@{DOMAIN}"}
        for user, agent in content.load("setup")["agents"].items()
    ]
    (folder / "files").mkdir(parents=True)
    for story in (*open_stories(), *closed_stories(now)):
        _StoryRecords(datasets, story, now).add_all()
        for name in (step.file for step in story.steps if step.file):
            (folder / "files" / name).write_bytes((FILES / name).read_bytes())
    (folder / "manifest.json").write_text(json.dumps({"formatVersion": 1, "source": "demo"}))
    for name, records in datasets.items():
        (folder / f"{name}.jsonl").write_text("".join(f"{json.dumps(one)}\n" for one in records))


class _StoryRecords:
    """Adds one story to the datasets."""

    def __init__(self, datasets: _Datasets, story: Story, now: datetime) -> None:
        self._datasets = datasets
        self._story = story
        self._now = now
        self._address = content.address_of(story.name)
        self._key = hashlib.sha256(story.name.encode()).hexdigest()[:16]
        site_user = f"{SITE}:{content.user_id_of(story.name)}"
        self._customer = f"v-email-{self._key}@{SITE}" if story.subject else site_user
        self._seq = 0

    def add_all(self) -> None:
        self._add_customer()
        for number, step in enumerate(self._story.steps):
            if step.kind == "message":
                self._add_message(step)
            else:
                rated = None if step.agent else self._story.assignee
                self._add_step("entries", step, id=number, kind=step.kind, msg=step.text, to=rated)
        self._add_case()

    def _add_customer(self) -> None:
        story, customer = self._story, self._customer
        self._add("accounts", name=customer, displayName=story.name)
        if story.subject:
            thread = {"channel": _CHANNEL, "thread": self._key, "subject": story.subject}
            self._add("channel-addresses", customer=customer, address=self._address, **thread)
        else:
            self._add("customer-details", customer=customer, details={"email": self._address})

    def _add_case(self) -> None:
        story = self._story
        self._add("conversations", done=story.done, assignee=story.assignee, team=story.team)
        self._add(
            "topics",
            id=self._key,
            firstSeq=1,
            startedAt=self._time(story.steps[0]),
            endedAt=self._time(story.steps[-1]) if story.done else None,
            team=story.team,
            labels=story.labels,
        )

    def _add_message(self, step: Step) -> None:
        seq = self._seq = self._seq + 1
        self._add_step("messages", step, id=seq, seq=seq, msg=step.text)
        if step.file:
            self._seq += 1
            file = {"id": Path(step.file).stem, "name": step.file}
            self._add_step("messages", step, id=self._seq, seq=self._seq, file=file)
        if self._story.subject and not step.agent:
            self._add_mail(step, seq)
            self._add_route(step, seq)

    def _add_mail(self, step: Step, seq: int) -> None:
        envelope = {
            "sender": {"address": self._address, "name": self._story.name},
            "to": [],  # besides the mailbox
            "cc": [],
            "subject": self._story.subject,
            "kind": "message",
            "verified": True,
            "sentTime": None,
            "problem": None,
            "originalBytes": 0,
        }
        mail = {"mailbox": MAILBOX, "envelope": envelope, "text": step.text}
        self._add_step("received-mails", step, message=seq, lastSeq=self._seq, **mail)

    def _add_route(self, step: Step, seq: int) -> None:
        route = {
            "channel": _CHANNEL,
            "to": self._address,
            "subject": self._story.subject,
            "first_seq": 1,
            "question_seqs": list(range(seq, self._seq + 1)),
        }
        self._add_step("reply-routes", step, afterSeq=seq - 1, route=route)

    def _add_step(self, dataset: str, step: Step, /, **fields: object) -> None:
        author = step.agent or self._customer
        self._add(dataset, author=author, createTime=self._time(step), **fields)

    def _add(self, dataset: str, /, **fields: object) -> None:
        self._datasets[dataset].append({"conversation": self._customer, **fields})

    def _time(self, step: Step) -> str:
        return (self._now - timedelta(minutes=step.minutes_ago)).isoformat()
