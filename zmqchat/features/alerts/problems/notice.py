"""The text of an alert about problems, for each medium."""

from collections.abc import Sequence
from typing import NamedTuple

from zmqchat.features.alerts.group_chat_formats import GroupChatMessage, neutralize
from zmqchat.i18n.translator import Translator
from zmqchat.outbound.mail.templates import MailContent, MailLinks, MailQuote
from zmqchat.outbound.text import inline, without_links
from zmqchat.protocol.web_push import PushMessage
from zmqchat.store.db import backup_health
from zmqchat.web.monitoring import problem_entries
from zmqchat.web.monitoring.health_report import (
    BACKUP_NAMES,
    DATABASE_NAME,
    DISK_NAME,
    MEMBERS_NAME,
    Assessed,
)
from zmqchat.web.monitoring.problem_entries import Entry

PATH = "/settings/channels"  # it lists all problems
# These keep a message within the limits of group chats and push services.
MAX_SHORT_ITEMS = 3
MAX_TITLE_BYTES = 100
MAX_CAUSE_BYTES = 150

_NAMES = {
    DATABASE_NAME: "problem.database",
    MEMBERS_NAME: "problem.members",
    DISK_NAME: "problem.disk",
    BACKUP_NAMES[backup_health.LOCAL]: "problem.backup",
    BACKUP_NAMES[backup_health.OFFSITE]: "problem.offsite",
    BACKUP_NAMES[backup_health.FILES]: "problem.backup",
}


def name_problem(problem: Assessed) -> str:
    """Name a service. A channel has its title, since admins do not know its id."""
    name, card = problem.service.name, problem.service.card
    if card and card.section.channel:
        return name.replace(f" {card.id.item_id} ", f" {card.section.channel.title(card.config)} ")
    return name


class _NoticeItem(NamedTuple):
    title: str
    cause: str  # may quote an outside service
    remedy: str  # short, and translated
    entry: Entry | None = None  # with the complete advice, in English
    subject: str = ""  # that the advice names

    def quote(self, base_url: str) -> MailQuote:
        text = f"{self.cause}\n{self.remedy}".strip()
        if entry := self.entry:
            link = entry.link and base_url + entry.link
            advice = problem_entries.with_link(entry.advise(self.subject), link)
            text += f"\n\nFor customers: {entry.impact}.\nWhat to do: {advice}"
        return MailQuote(self.title, text)


class ProblemNotice:
    """Lists the lasting problems, and the names of those that are over."""

    def __init__(self, lasting: Sequence[Assessed], over: Sequence[str], t: Translator) -> None:
        self.t = t
        self._items = [
            *map(self._describe, lasting),
            *(_NoticeItem(self._translate(name), "", t("problem.over")) for name in over),
        ]
        first = self._items[0].title[:MAX_TITLE_BYTES] + ("…" if len(lasting or over) > 1 else "")
        subject = "problem.subject" if lasting else "problem.over_subject"
        self._subject = t(subject, name=inline(first, t.direction))
        self._intro = t("problem.intro" if lasting else "problem.over_intro")

    def _translate(self, name: str) -> str:
        subject, _, machine = name.partition(" on ")
        if machine and subject in _NAMES:
            return f"{self.t(_NAMES[subject])} ({machine})"
        return self.t(_NAMES[name]) if name in _NAMES else name

    def _describe(self, problem: Assessed) -> _NoticeItem:
        entry = problem_entries.for_service(problem.health)
        return _NoticeItem(
            self._translate(name_problem(problem)),
            without_links(problem.health.describe()),
            self.t(entry.short),
            entry,
            problem.health.item,
        )

    def as_mail(self, base_url: str) -> MailContent:
        t, links = self.t, MailLinks(base_url + PATH)
        quotes = [one.quote(base_url) for one in self._items]
        button, note = t("problem.open"), t("problem.note")
        return MailContent(self._subject, self._intro, quotes, button, note, links)

    def as_push(self) -> PushMessage:
        items = self._items[:MAX_SHORT_ITEMS]
        body = "\n".join(f"{one.title[:MAX_TITLE_BYTES]}: {one.remedy}" for one in items)
        return PushMessage(self._subject, body, "/problems", PATH, self.t.language)

    def as_group_chat(self, base_url: str) -> GroupChatMessage:
        t, lines = self.t, []
        for one in self._items[:MAX_SHORT_ITEMS]:
            title = neutralize(one.title, MAX_TITLE_BYTES, t.direction)
            cause = neutralize(one.cause, MAX_CAUSE_BYTES, t.direction)
            lines += [f"{title}: {cause}", one.remedy] if cause else [f"{title}: {one.remedy}"]
        if len(self._items) > MAX_SHORT_ITEMS:
            lines.append(t("channel.more", count=len(self._items) - MAX_SHORT_ITEMS))
        return GroupChatMessage(self._intro, lines, t("problem.open"), base_url + PATH)
