"""Lists all conversations of a help desk, and then fetches them customer by customer."""

import abc
import hashlib
from collections.abc import Iterable, Iterator
from contextlib import AbstractContextManager, ExitStack, closing, contextmanager
from typing import Any, NamedTuple, Protocol

import msgspec

from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.errors import BadImport
from zmqchat.features.importing.format.report import Caution, ImportReport, Skip
from zmqchat.features.importing.format.source import History, Known, Progress, Source
from zmqchat.features.importing.format.spool import Spool
from zmqchat.features.importing.sources.remote.client import RemoteClient, RemoteError, parse_origin
from zmqchat.features.importing.sources.remote.conversion import AgentRoster
from zmqchat.features.importing.sources.threads import OutsideThread, join_threads
from zmqchat.protocol.names import to_site_user

MAX_CONVERSATIONS = 5_000_000
MAX_STALE_PAGES = 10  # consecutive pages without a new conversation


class Listed(Protocol):
    """A conversation as the list shows it. Any change of its fields causes a new fetch."""

    @property
    def id(self) -> records.OutsideId: ...

    @property
    def contact_id(self) -> records.OutsideId | None: ...


class ListedPage(NamedTuple):
    """A page of the list of conversations."""

    conversations: list[dict[str, Any]]
    total: int | None


class RemoteContact(NamedTuple):
    """A customer; see `History`."""

    account: records.Account
    details: dict[str, Any]
    user_id: object  # in the shop's own system, if the contact has one


class RemoteSource[L: Listed](Source):
    """Fetches nothing of a customer whose conversations are unchanged since an earlier run.

    With a ``site``, the contacts' user ids are those of that site's users.
    """

    def __init__(self, client: RemoteClient, listed_type: type[L], site: str) -> None:
        self._site = site
        self.client = client
        self.roster = AgentRoster(client.service)
        self.report = ImportReport()
        self._listed_type = listed_type
        self._resources = ExitStack()
        self._resources.callback(client.transport.close)

    @abc.abstractmethod
    def sign_in(self) -> str:
        """Check the token, and return the identity of its account."""

    @abc.abstractmethod
    def list_pages(self) -> Iterator[ListedPage]: ...

    @abc.abstractmethod
    def read_contact(self, customer: str, listed: L) -> RemoteContact: ...

    @abc.abstractmethod
    def open_thread(
        self, customer: records.Account, listed: L
    ) -> AbstractContextManager[OutsideThread]:
        """Fetch the complete conversation on entering."""

    def is_own_file(self, url: str) -> bool:
        return parse_origin(url) == self.client.origin

    def scan(self, report: ImportReport, progress: Progress) -> int:
        self.report = report
        self.client.transport.on_tick = lambda: progress(report.done, report.total)
        self.identity = self.sign_in()
        self._listed = self._resources.enter_context(closing(Spool(self._listed_type)))
        count, stale_pages, total = 0, 0, None
        with closing(Spool(bool)) as seen:
            for conversations, total in self.list_pages():
                new = sum(self._add(conversation, seen) for conversation in conversations)
                count, stale_pages = count + new, 0 if new else stale_pages + 1
                if stale_pages > MAX_STALE_PAGES or count > MAX_CONVERSATIONS:
                    cause = f"the list repeats itself, or exceeds {MAX_CONVERSATIONS} conversations"
                    raise BadImport(cause, file=self.client.service)
                progress(count, total and max(count, total))
        missing = max(0, (total or 0) - count)
        report.warn(Caution.INCOMPLETE, "the list changed while it was read; import again", missing)
        return self._listed.count_groups()

    def histories(self, known: Known) -> Iterator[History]:
        for customer in self._listed.groups():
            if self._is_known(customer, known, self._site):
                self._pass_over()
                continue
            first = next(self._listed.read(customer))
            account, details, user_id = self.read_contact(customer, first)
            user = to_site_user(self._site, str(user_id)) if self._site and _is_id(user_id) else ""
            if _is_id(user_id) and not self._site:
                self.report.warn(Caution.NO_SITE, customer)
            if self._site and not user and self._is_known(customer, known, ""):
                self._pass_over()  # the next run asks again, since the contact may get an id
                continue
            marks: list[str] = []
            with join_threads(customer, self._read_threads(account, marks)) as history:
                history.account, history.details = account, details
                history.agents = self.roster.take_used()
                # These never change, so they reveal an erased contact that was merged since.
                lasting = [f"conversation {listed.id}" for listed in self._listed.read(customer)]
                history.marks, history.place = marks + lasting, customer
                if user:
                    history.user, history.site = user, self._site
                    history.marks = [
                        *history.marks,
                        *(_with_site(one, self._site) for one in marks),
                    ]
                if marks:
                    yield history

    def open_file(self, file: records.File, max_bytes: int) -> Iterable[bytes]:
        yield self.client.download(file.id, max_bytes + 1, is_own=self.is_own_file(file.id))

    def close(self) -> None:
        self._resources.close()

    @contextmanager
    def optional(self) -> Iterator[None]:
        """Report data that the service withholds or cannot provide, and continue without it."""
        try:
            yield
        except RemoteError as error:
            if not (error.is_missing or error.is_denied or error.is_broken):
                raise
            self.sign_in()  # raises if the token or the whole service has failed
            self.report.skip(Skip.INVALID, f"{error.record}: {error.cause}")

    def _is_known(self, customer: str, known: Known, site: str) -> bool:
        return all(known(_with_site(_mark(one), site)) for one in self._listed.read(customer))

    def _pass_over(self) -> None:
        self.report.done += 1
        self.client.transport.on_tick()

    def _add(self, conversation: dict[str, Any], seen: Spool[bool]) -> bool:
        """Return whether it is new: a list that changes can show a conversation twice."""
        place = f"conversation {conversation.get('id')}"
        if seen.first(place):
            return False
        seen.add(place, record=True)
        try:
            listed = msgspec.convert(conversation, self._listed_type, strict=False)
        except msgspec.ValidationError as error:
            self.report.skip(Skip.INVALID, f"{place}: {error}")
            return True
        if listed.contact_id is None:
            self.report.skip(Skip.NO_CUSTOMER, place)
        else:
            self._listed.add(f"contact {listed.contact_id}", listed)
        return True

    def _read_threads(self, customer: records.Account, marks: list[str]) -> Iterator[OutsideThread]:
        """A conversation that fails gets no mark, so the next run tries it again."""
        for listed in self._listed.read(customer.name):
            with self.optional(), self.open_thread(customer, listed) as thread:
                marks.append(_mark(listed))
                yield thread


def _is_id(value: object) -> bool:
    """Accept what a site's token accepts as ``sub``: a text or a whole number."""
    return isinstance(value, str | int) and not isinstance(value, bool) and value != ""


def _with_site(mark: str, site: str) -> str:
    return f"{mark} for {site}" if site else mark


def _mark(listed: Listed) -> str:
    return hashlib.sha256(msgspec.json.encode(listed, order="deterministic")).hexdigest()
