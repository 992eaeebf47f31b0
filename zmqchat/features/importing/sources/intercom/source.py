"""The requests to Intercom."""

import itertools
import re
from collections.abc import Iterator
from contextlib import contextmanager

from zmqchat.config import OutgoingProxy
from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.errors import BadImport
from zmqchat.features.importing.format.report import Skip
from zmqchat.features.importing.format.source import Catalog
from zmqchat.features.importing.sources.intercom import wire
from zmqchat.features.importing.sources.intercom.parts import IntercomConverter
from zmqchat.features.importing.sources.remote import conversion
from zmqchat.features.importing.sources.remote.client import (
    RemoteClient,
    RemoteError,
    parse_origin,
    parse_token,
)
from zmqchat.features.importing.sources.remote.source import ListedPage, RemoteContact, RemoteSource
from zmqchat.features.importing.sources.threads import OutsideThread
from zmqchat.outbound.http import NO_PROXY

SERVICE = "Intercom"
REGIONS = {
    "us": "https://api.intercom.io",
    "eu": "https://api.eu.intercom.io",
    "au": "https://api.au.intercom.io",
}
VERSION = "2.14"
MACROS_VERSION = "2.16"  # the first that lists them
PAGE_SIZE = 150
MAX_MACRO_PAGES = 20  # more than we can store
_STORAGE = re.compile(
    r"https://(?:[\w-]+\.)*intercom(?:cdn|usercontent|-attachments(?:-[0-9])?)\.(?:com|eu)"
)


class IntercomSource(RemoteSource[wire.IntercomSummary]):
    """``url`` replaces the address of the ``region``."""

    shares_ids = True

    def __init__(
        self,
        token: str,
        *,
        region: str = "us",
        url: str | None = None,
        site: str = "",
        allow_internal: bool = False,
        proxy: OutgoingProxy = NO_PROXY,
    ) -> None:
        if region not in REGIONS:
            raise BadImport(f"expected one of the regions {', '.join(REGIONS)}", file=SERVICE)
        headers = {"Authorization": f"Bearer {parse_token(token)}", "Intercom-Version": VERSION}
        url = url or REGIONS[region]
        client = RemoteClient(SERVICE, url, headers, allow_internal=allow_internal, proxy=proxy)
        super().__init__(client, wire.IntercomSummary, site)

    def sign_in(self) -> str:
        try:
            return f"intercom:{self.client.get('/me', wire.IntercomProfile).app.id_code}"
        except RemoteError as error:
            if error.is_denied:
                raise BadImport(f"{error.cause}; also check the region", file=SERVICE) from None
            raise

    def list_pages(self) -> Iterator[ListedPage]:
        for page in self._read_pages("/conversations", wire.IntercomConversations, VERSION):
            yield ListedPage(page.conversations, page.total_count)

    def catalog(self) -> Catalog:
        """Labels come with their conversations: the list of tags also has those of contacts."""
        for admin in filter(None, self.client.get("/admins", wire.IntercomAdmins).admins):
            if admin.type != "team":
                self.roster.add(str(admin.id), admin.name, admin.email, is_bot=admin.is_bot)
        catalog = Catalog(agents=self.roster.take_used())
        try:
            catalog.replies = list(self._read_macros())
        except RemoteError as error:  # also if the workspace does not know that version
            self.report.skip(Skip.INVALID, f"{error.record}: {error.cause}")
        return catalog

    def read_contact(self, customer: str, listed: wire.IntercomSummary) -> RemoteContact:
        contact: wire.IntercomPerson
        try:
            contact = self.client.get(f"/contacts/{listed.contact_id}", wire.IntercomContact)
        except RemoteError as error:
            if not (error.is_missing or error.is_broken):
                raise
            self.report.skip(Skip.INVALID, f"{customer}: its details are unavailable")
            contact = listed.starter or wire.IntercomPerson()
        for kind in ("notes", "tags", "companies"):
            count = (getattr(contact, kind) or wire.IntercomCount()).total_count or 0
            self.report.skip(Skip.UNSUPPORTED, f"{customer}: {kind} of the contact", count)
        account = records.Account(name=customer, display_name=contact.name, email=contact.email)
        fields = dict(contact.custom_attributes or {})
        fields.setdefault("external_id", contact.external_id or None)
        details = conversion.to_details(account, contact.phone, fields, self.report)
        # Intercom itself generates the external id of a lead.
        is_user = isinstance(contact, wire.IntercomContact) and contact.role == "user"
        return RemoteContact(account, details, contact.external_id if is_user else None)

    @contextmanager
    def open_thread(
        self, customer: records.Account, listed: wire.IntercomSummary
    ) -> Iterator[OutsideThread]:
        full = self.client.get(f"/conversations/{listed.id}", wire.IntercomConversation)
        converter = IntercomConverter(
            full, customer, self.roster, self.report, self.is_own_file, self._is_internal(full)
        )
        parts = full.conversation_parts.conversation_parts
        closed_s = max((one.created_at for one in parts if one.part_type == "close"), default=0)
        yield OutsideThread(
            id=str(listed.id),
            items=converter.convert(),
            is_open=full.state != "closed",
            closed_at=conversion.to_time(closed_s),
            labels=[tag.name for tag in full.tags.tags] if full.tags else (),
            assignee=self.roster.find(str(full.admin_assignee_id)),
            is_urgent=full.priority == "priority",
            waiting_since=converter.read_wait(),
        )

    def is_own_file(self, url: str) -> bool:
        return super().is_own_file(url) or bool(_STORAGE.fullmatch(parse_origin(url) or ""))

    def _is_internal(self, conversation: wire.IntercomConversation) -> bool:
        if conversation.ticket is None:
            return False
        path = f"/tickets/{conversation.ticket.id or conversation.id}"
        try:
            ticket = self.client.get(path, wire.IntercomTicket)
        except RemoteError as error:
            if error.is_missing:
                return True
            raise
        return ticket.category != "Customer" or not ticket.is_shared

    def _read_macros(self) -> Iterator[records.SavedReply]:
        pages = self._read_pages("/macros", wire.IntercomMacros, MACROS_VERSION)
        for page in itertools.islice(pages, MAX_MACRO_PAGES):
            for macro in page.data:
                if macro and macro.body_text:
                    text = conversion.convert_variables(macro.body_text)
                    yield records.SavedReply(name=macro.name, texts={"en": text})
                elif macro:
                    self.report.skip(Skip.UNSUPPORTED, "saved replies: macro without a text")

    def _read_pages[P: wire.IntercomPage](
        self, path: str, shape: type[P], version: str
    ) -> Iterator[P]:
        query: dict[str, str | int] = {"per_page": PAGE_SIZE}
        while True:
            page = self.client.get(path, shape, query, {"Intercom-Version": version})
            yield page
            if not (page.pages and page.pages.next and page.pages.next.starting_after):
                return
            query["starting_after"] = page.pages.next.starting_after
