"""Judges each request by what it does to a letter. It doesn't know how versions are compared."""

from tests.features.email.model.checks import require
from tests.features.email.model.ledger import Matter
from tests.features.email.model.shop import ModelShop
from tests.features.email.model.sink import Sent
from tests.features.email.model.tabs import Json, Request, Row, list_words
from tests.support.accounts import data_of, error_of

NOT_STORED = {"state": "draft", "version": None, "content": None}


class Witness:
    """Sees every response, also those that never reach a tab. All answers are in ``matter``."""

    def __init__(self, shop: ModelShop, matter: Matter) -> None:
        self.shop = shop
        self.matter = matter
        self.records: dict[str, Json] = {}
        self.authors: dict[str, str] = {}
        self.held: dict[str, Request] = {}  # the Send of each letter that must leave
        self.rows: set[Row] = set()
        self.finished: set[str] = set()  # words that have left, or were discarded on screen
        self.undone: set[str | None] = set()  # the versions that an Undo has named
        self.outcomes: list[str] = []

    async def read(self, request: Request) -> Json:
        response = await self.shop.ask(f"/api/drafts/{request.id}", who=request.agent)
        return NOT_STORED if response.code == 404 else _essence(data_of(response))

    async def read_case(self) -> Json:
        return (await self.shop.list_rows("all"))[self.matter.conversation]["case"]

    async def deliver(self, request: Request) -> Json | None:
        """Return the record in the response, or None if a Send was refused."""
        before = self.records.get(request.id, NOT_STORED)
        case = await self.read_case() if request.body.get("done") else None
        response = await self.shop.ask(request.path, request.body, request.agent)
        after = await self.read(request)
        self.records[request.id] = after
        self.authors[request.id] = request.agent
        is_refused = response.code != 200
        if is_refused:
            require(error_of(response)[1] == "unseen", "a request failed", response.body)
            require(self._list_unseen(request), "a warning has no cause", response.body)
            require(not request.has_acted, "a repeated Send was refused", request)
            require(after["state"] == before["state"], "a refused Send has acted", request)
        elif request.act != "cancel":
            require(_essence(data_of(response)) == after, "a response is not the record", after)
        if after != before:
            self._check_change(request, before, after)
        elif not is_refused:
            state = "held" if request.act in ("undo", "cancel") else "draft"
            is_current = before["state"] == state and before["version"] in (None, *request.known)
            require(not is_current, "a request was ignored without a conflict", request, before)
        if request.act == "undo":
            self.undone.add(request.version)
        is_undone = after["state"] == "held" and after["version"] in self.undone
        require(not is_undone, "a letter leaves after its Undo", request)
        outcome = "refused" if is_refused else "ignored" if after == before else "acted"
        self.outcomes.append(f"{request.act} {outcome}")
        request.has_acted |= outcome == "acted"
        if case and outcome == "acted":
            require((await self.read_case())["status"] == "done", "Send did not close", request)
            self.matter.close()
        elif case:
            require(await self.read_case() == case, "an idle Send changed the case", request)
        return None if is_refused else after

    def _check_change(self, request: Request, before: Json, after: Json) -> None:
        require(not request.has_acted, "a request acted twice", request)
        require(before["state"] in ("draft", "held"), "a letter was revived", request, before)
        if before["state"] == "held":
            self._check_undo(request, before, after)
            return
        lost = list_words(before["content"]) - list_words(request.content)
        require(not lost, "a text disappeared", request, lost)
        if request.act == "discard":
            require(after["state"] == "discarded", "a discarded letter stays", after)
            return
        require("content" in request.body, "a late Undo changed a draft", request)
        stored = {name: after["content"][name] for name in request.content}
        require(stored == request.content, "a draft differs from the screen", request, stored)
        if after["state"] != "draft":
            require(request.act == "send", "a letter leaves without Send", request)
            unseen = self._list_unseen(request)
            require(not unseen, "an answer passed an unseen row", request, unseen)
            self.held[request.id] = request
            if "seen" in request.body:
                self.rows.add(_to_row(request))

    def _check_undo(self, request: Request, before: Json, after: Json) -> None:
        send = self.held.pop(request.id)
        is_meant = request.act in ("undo", "cancel") and send.version in request.known
        require(is_meant, "a Send was stopped by a request that had not seen it", request)
        is_whole = after["state"] == "draft" and after["content"] == before["content"]
        require(is_whole, "a text disappeared with Undo", before, after)
        self.rows.discard(_to_row(send))

    def _list_unseen(self, request: Request) -> list[Row]:
        rows = self.rows - request.rows if "seen" in request.body else ()
        return [one for one in rows if one.author != request.agent]

    async def check_mail(self, send: Request, sent: Sent) -> None:
        content = send.content
        text = sent.mail.get_body(("plain",)).get_content()
        require(text.splitlines()[0] == content["msg"], "a mail has another text", send, text)
        chosen = sorted([content["to"], *content["cc"], *content["bcc"]])
        require(sorted(sent.recipients) == chosen, "a mail has other recipients", sent.recipients)
        files = [(one.get_filename(), one.get_content()) for one in sent.mail.iter_attachments()]
        expected = [(one["name"], make_file(one["name"])) for one in content["files"]]
        require(files == expected, "a mail has other files", send, files)
        record = await self.read(send)
        is_sent = record["state"] == "sent" and record["version"] == send.version
        require(is_sent and not record["content"], "a letter stays after it has left", record)
        self.records[send.id] = record
        self.finished |= list_words(content)
        del self.held[send.id]

    async def check_lists(self, agent: str) -> set[str]:
        """Return the words of an agent's letters."""
        scheduled = await self.shop.call("/api/messages/scheduled", who=agent)
        found = sorted(one["clientId"] for one in scheduled)
        expected = sorted(one.id for one in self.held.values() if one.agent == agent)
        require(found == expected, "other letters will leave than were sent", found, expected)
        letters = (await self.shop.call("/api/drafts", who=agent))["letters"]
        for one in letters:
            require(self.authors[one["id"]] == agent, "an agent reads a colleague's draft", one)
            require(_essence(one) == self.records[one["id"]], "a draft changed by itself", one)
        return {word for one in letters for word in list_words(one["content"])}


def make_file(name: str) -> bytes:
    return f"%PDF-1.4\n{name}".encode()


def _to_row(send: Request) -> Row:
    return Row("answer", send.agent, f"{send.id} {send.content['msg']}")


def _essence(record: Json) -> Json:
    return {name: record[name] for name in ("id", "state", "version", "content")}
