"""Replies, sections, and changes to them."""

import hashlib
from typing import Any, NamedTuple

import msgspec

from zmqchat.i18n.catalogues import choose_text
from zmqchat.store.db.records import AuditEntry
from zmqchat.store.db.transactions import OPERATOR

Texts = dict[str, str]  # language tag -> text


class Reply(msgspec.Struct, frozen=True, rename="camel"):
    """A saved reply; if it is ``public``, an article."""

    name: str
    texts: Texts
    key: str = ""  # does not change with the name
    titles: Texts = {}
    public: bool = False
    slug: str = ""  # its address in the help centre, from its first publication on
    section: str = ""  # the key of a `Section`
    sites: list[str] = []  # empty for all sites
    questions: list[str] = []  # examples that the team has typed
    uses: int = 0
    updated: dict[str, str] = {}  # language tag -> time, if it is known
    version: int = 0
    former_slugs: list[str] = []  # oldest first; they still lead to the article

    @classmethod
    def from_texts(cls, name: str, texts: Texts, **details: Any) -> Reply:
        details.setdefault("key", digest(name))
        return cls(name, {}, **details).with_texts(texts)

    def with_texts(self, texts: Texts) -> Reply:
        texts = {language: text for language, text in texts.items() if text}
        return msgspec.structs.replace(self, texts=texts)

    def title(self, language: str) -> str:
        return self.titles.get(language) or self.name

    @property
    def slugs(self) -> list[str]:
        return [*self.former_slugs, self.slug] if self.slug else []


class ReplyFields(msgspec.Struct, kw_only=True, omit_defaults=True):
    """The editable fields of a reply. Omitted ones are unchanged."""

    name: str
    titles: Texts | None = None
    texts: Texts | None = None
    public: bool | None = None
    slug: str | None = None
    section: str | None = None
    sites: list[str] | None = None
    questions: list[str] | None = None


DETAILS = ("titles", "public", "slug", "section", "sites", "questions")


class Section(msgspec.Struct, frozen=True):
    """A section of the help centre. Its ``key`` never changes."""

    key: str
    titles: Texts

    def title(self, *wanted: str) -> str:
        return choose_text(self.titles, [*wanted, "en", *self.titles])


class SectionChange(msgspec.Struct):
    """A change to the section ``key``, or a new section."""

    key: str | None = None
    titles: Texts | None = None
    position: int | None = None
    delete: bool = False


class ReplyAuthor(NamedTuple):
    """The author of a change."""

    account: str
    address: str | None = None
    may_publish: bool = True

    def audit_entry(self, action: str, detail: str) -> AuditEntry:
        return AuditEntry(action, self.account, address=self.address, detail=detail)


COMMAND_LINE = ReplyAuthor(OPERATOR)


def digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:32]
