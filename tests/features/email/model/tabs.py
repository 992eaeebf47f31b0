"""A browser tab with one letter, as far as the node can tell."""

from dataclasses import dataclass, field
from typing import Any, NamedTuple

from tests.features.email.model.ledger import MARK, Letter

Json = dict[str, Any]


def list_words(content: Json | None) -> set[str]:
    """Agents only ever add words and files, so a missing one was lost."""
    if content is None:
        return set()
    return {*MARK.findall(content["msg"]), *(one["name"] for one in content["files"])}


class Row(NamedTuple):
    """Something in a conversation that others must see before they answer."""

    kind: str
    author: str
    key: str


class Screen(NamedTuple):
    """A conversation at one moment, in the node's terms and in the model's."""

    seen: Json
    rows: frozenset[Row]


@dataclass(eq=False)
class Request:
    """A change, with what was on screen. It may arrive at any time, and any number of times."""

    act: str  # "save", "send", "undo" or "discard", or "cancel" for the route without versions
    agent: str
    id: str
    body: Json
    content: Json
    rows: frozenset[Row]
    known: set[str]  # the versions that its tab had read or written
    question: Letter | None  # what it answers or forwards
    has_acted: bool = False

    @property
    def path(self) -> str:
        if self.act == "cancel":
            return f"/api/messages/scheduled/{self.id}"
        return f"/api/drafts/{self.id}/{self.act}".removesuffix("/save")

    @property
    def version(self) -> str | None:
        return self.body.get("version")

    def is_missing_from(self, record: Json) -> bool:
        """Whether its tab must keep the content under a new id."""
        if "content" not in self.body or record["version"] == self.version:
            return False
        return self.act != "undo" or list_words(record["content"]) != list_words(self.content)

    def __str__(self) -> str:
        fields = {name: value for name, value in self.body.items() if name != "content"}
        return f"{self.agent} {self.act} {int(self.id)} {fields} {sorted(list_words(self.content))}"


@dataclass(eq=False)
class Tab:
    """It knows only what the node has told it."""

    agent: str
    writer: str
    screen: Screen
    count: int = 0
    id: str = ""
    state: str = "empty"
    content: Json | None = None
    question: Letter | None = None
    replaces: list[str] = field(default_factory=list)
    known: set[str] = field(default_factory=set)
    pending: Request | None = None  # its last request, until that is answered

    @property
    def is_writing(self) -> bool:
        return self.state == "draft" and (self.pending is None or self.pending.act == "save")

    def begin(self, letter_id: str, content: Json) -> None:
        self.id = letter_id
        self.state = "draft"
        self.content = content
        self.replaces = []
        self.known = set()

    def show(self, record: Json) -> None:
        self.id = record["id"]
        self.state = record["state"]
        self.content = record["content"]
        self.replaces = [record["version"]]
        self.known = {record["version"]}
        self.pending = None

    def reload(self, writer: str) -> None:
        if self.count and f"{self.writer}.{self.count}" in self.known:
            self.replaces = [*self.replaces, f"{self.writer}.{self.count}"]
        self.writer = writer
        self.count = 0

    def change(self, act: str, **fields) -> Request:
        self.count += 1
        body = {"version": f"{self.writer}.{self.count}", "replaces": self.replaces, **fields}
        if act != "discard":
            body["content"] = self.content
        request = self.ask(act, body)
        self.known = self.known | {request.version}
        return request

    def ask(self, act: str, body: Json) -> Request:
        shown = (self.content, self.screen.rows, self.known, self.question)
        self.pending = Request(act, self.agent, self.id, body, *shown)
        return self.pending
