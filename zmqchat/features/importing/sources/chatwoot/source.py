"""The requests to Chatwoot."""

import itertools
import re
from collections.abc import Iterator
from contextlib import closing, contextmanager
from http import HTTPStatus

from zmqchat.config import OutgoingProxy
from zmqchat.config.formats import LANGUAGE
from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.errors import BadImport
from zmqchat.features.importing.format.report import Caution, Skip
from zmqchat.features.importing.format.source import Catalog
from zmqchat.features.importing.format.spool import Spool
from zmqchat.features.importing.sources.chatwoot import content, messages, wire
from zmqchat.features.importing.sources.remote import conversion
from zmqchat.features.importing.sources.remote.client import RemoteClient, RemoteError, parse_token
from zmqchat.features.importing.sources.remote.source import ListedPage, RemoteContact, RemoteSource
from zmqchat.features.importing.sources.threads import OutsideThread
from zmqchat.outbound.http import NO_PROXY

SERVICE = "Chatwoot"
RANGE_PAGE = 1000  # messages per response, for a range of ids
SHORT_PAGE = 20  # in versions that ignore ``after``
_END_OF_IDS = 2**31 - 1
_PROFILE_KEYS = ("company_name", "city", "country", "description")
_NO_API = "HTTP 403: access was refused; on Chatwoot Cloud, the API needs a paid plan"


class ChatwootSource(RemoteSource[wire.ChatwootConversation]):
    """``url`` is any page of the installation. It or the token can imply the ``account``."""

    shares_ids = True

    def __init__(
        self,
        url: str,
        token: str,
        *,
        account: int | None = None,
        site: str = "",
        allow_internal: bool = False,
        proxy: OutgoingProxy = NO_PROXY,
    ) -> None:
        # Chatwoot accepts this spelling too; nginx drops the documented one with underscores.
        headers = {"Api-Access-Token": parse_token(token)}
        client = RemoteClient(SERVICE, url, headers, allow_internal=allow_internal, proxy=proxy)
        super().__init__(client, wire.ChatwootConversation, site)
        in_url = re.search(r"/accounts/([0-9]{1,18})\b", url)
        self._account = int(in_url[1]) if account is None and in_url else account

    @property
    def _root(self) -> str:
        return f"/api/v1/accounts/{self._account}"

    def sign_in(self) -> str:
        accounts = self.client.get("/api/v1/profile", wire.ChatwootProfile).accounts
        chosen = [account for account in accounts if self._account in (None, account.id)]
        if len(chosen) != 1:
            ids = ", ".join(str(account.id) for account in accounts) or "it has none"
            raise BadImport(f"expected the id of one of this token's accounts: {ids}", file=SERVICE)
        if chosen[0].role != "administrator":
            cause = "expected an administrator's token, since agents see only their own inboxes"
            raise BadImport(cause, file=SERVICE)
        self._account = chosen[0].id
        return f"chatwoot:{self.client.origin.partition('://')[2]}/{self._account}"

    def list_pages(self) -> Iterator[ListedPage]:
        query = {"status": "all", "assignee_type": "all", "sort_by": "created_at_asc"}
        for number in itertools.count(1):
            path = f"{self._root}/conversations"
            try:
                page = self.client.get(path, wire.ChatwootPage, {**query, "page": number}).data
            except RemoteError as error:
                if error.status == HTTPStatus.FORBIDDEN:
                    raise BadImport(_NO_API, file=SERVICE) from None
                raise
            if not page.payload:
                return
            yield ListedPage(page.payload, wire.dig(page.meta, int, "all_count") or None)

    def catalog(self) -> Catalog:
        for agent in self.client.get(f"{self._root}/agents", list[wire.ChatwootPerson]):
            messages.add_agent(self.roster, agent)
        catalog = Catalog(agents=self.roster.take_used())
        with self.optional():
            labels = self.client.get(f"{self._root}/labels", wire.ChatwootList[wire.ChatwootLabel])
            catalog.labels = [records.Label(name=label.title) for label in labels.payload]
        with self.optional():
            catalog.replies = list(self._read_replies())
        return catalog

    def read_contact(self, customer: str, listed: wire.ChatwootConversation) -> RemoteContact:
        contact = listed.meta.sender or wire.ChatwootPerson(0)
        account = records.Account(name=customer, display_name=contact.name, email=contact.email)
        if contact.blocked and listed.timestamp:
            account.disabled_at = conversion.to_time(listed.timestamp)
        with self.optional():
            notes = self.client.get(f"{self._root}/contacts/{contact.id}/notes", list[object])
            self.report.skip(Skip.UNSUPPORTED, f"{customer}: notes on the contact", len(notes))
        fields = dict(wire.dig(contact.custom_attributes, dict))
        fields.setdefault("identifier", contact.identifier or None)
        for key in _PROFILE_KEYS:
            fields.setdefault(key, wire.dig(contact.additional_attributes, str, key) or None)
        details = conversion.to_details(account, contact.phone_number, fields, self.report)
        return RemoteContact(account, details, contact.identifier)

    @contextmanager
    def open_thread(
        self, customer: records.Account, listed: wire.ChatwootConversation
    ) -> Iterator[OutsideThread]:
        converter = messages.ChatwootConverter(
            listed, customer, self.roster, self.report, self.client.origin
        )
        assignee = listed.meta.assignee if listed.meta.assignee_type in (None, "User") else None
        unseen = {latest.id for latest in listed.messages if latest}
        with closing(Spool(wire.ChatwootMessage)) as spool:
            for message in self._fetch_messages(listed.id):
                spool.add("", message, message.id)
                unseen.discard(message.id)
            if unseen:
                self.report.warn(Caution.INCOMPLETE, f"conversation {listed.id}")
            yield OutsideThread(
                id=str(listed.id),
                items=converter.convert(spool.read("")),
                is_open=listed.status != "resolved",
                closed_at=conversion.to_time(listed.timestamp or 0),
                labels=listed.labels or (),
                assignee=messages.add_agent(self.roster, assignee) if assignee else None,
                is_urgent=listed.priority == "urgent",
            )

    def _fetch_messages(self, conversation: int) -> Iterator[wire.ChatwootMessage]:
        """Split the range of ids until each part fits into a response.

        Chatwoot filters by id but sorts by time, so a cursor would miss backdated messages.
        Ranges are a feature of its `MessageFinder` that its API reference does not mention.
        """
        path = f"{self._root}/conversations/{conversation}/messages"
        ranges = [(0, _END_OF_IDS)]
        while ranges:
            start, end = ranges.pop()
            query = {"after": start, "before": end}
            page = self.client.get(path, wire.ChatwootList[wire.ChatwootMessage], query).payload
            found = {message.id: message for message in page if start <= message.id < end}
            if len(found) >= RANGE_PAGE:
                middle = sorted(found)[len(found) * 9 // 10]
                ranges += [(middle, end), (start, middle)]
            elif len(found) == SHORT_PAGE:
                middle = sorted(found)[SHORT_PAGE // 2]  # overlap, for messages out of order
                ranges.append((start, middle))
                yield from (message for message in found.values() if message.id >= middle)
            else:
                yield from found.values()

    def _read_replies(self) -> Iterator[records.SavedReply]:
        locale = self.client.get(self._root, wire.ChatwootAccount).locale or ""
        language = locale.partition("_")[0]
        language = language if LANGUAGE.is_valid(language) else "en"
        for reply in self.client.get(f"{self._root}/canned_responses", list[wire.CannedResponse]):
            text = conversion.convert_variables(content.clean_markdown(reply.content or ""))
            pictures = len(content.PICTURE.findall(text))
            self.report.skip(Skip.UNSUPPORTED, "saved replies: pictures", pictures)
            yield records.SavedReply(name=reply.short_code, texts={language: text})
