"""Decides which threads of a customer wait for an answer after the import."""

import re

from zmqchat.features.email.answers import imported
from zmqchat.features.email.answers.own_addresses import OwnAddresses
from zmqchat.features.importing.format.report import Caution, ImportReport
from zmqchat.features.importing.sources.mbox.filing import find_writer
from zmqchat.features.importing.sources.mbox.index import IndexedMail, MailIndex
from zmqchat.store.cases import topics
from zmqchat.store.cases.thanks import is_question, is_thanks
from zmqchat.store.channels import addresses
from zmqchat.store.db.dialects.base import Database

RECENT_MS = 14 * 24 * 3600 * 1000

_WORD = re.compile(r"\w+")
_INTRODUCTION = re.compile(r"\A\s*+[^\n]{1,200}[:：]\s*+(?=>)")  # "On Monday, Sam wrote:"


class UnansweredThreads:
    """Only new mail starts a wait. Mail of an earlier run neither reopens nor expires."""

    def __init__(
        self,
        database: Database,
        index: MailIndex,
        own: OwnAddresses,
        report: ImportReport,
        now_ms: int,
    ) -> None:
        self._database = database
        self._index = index
        self._own = own
        self._report = report
        self._cutoff_ms = now_ms - RECENT_MS

    def find_waiting(self, channel: str, customer: str) -> set[int]:
        """Return the threads that wait, and report those that are too old for that."""
        waiting, since_ms = set(), self._find_waiting_since(channel, customer)
        for thread, *_ in self._index.list_threads(customer):
            if (row := self._find_question(customer, thread)) is None:
                continue
            at_ms, question = row
            if imported.is_known(self._database, question.mail.identity):
                if since_ms is not None and at_ms >= since_ms:
                    waiting.add(thread)
            elif at_ms >= self._cutoff_ms or self._continues_wait(customer, thread, since_ms):
                waiting.add(thread)
            else:
                self._report.warn(Caution.UNANSWERED, question.place)
        return waiting

    def _continues_wait(self, customer: str, thread: int, since_ms: int | None) -> bool:
        return any(one.at_ms == since_ms for one in self._index.list_thread(customer, thread))

    def _find_waiting_since(self, channel: str, customer: str) -> int | None:
        known = addresses.find(self._database, channel, customer)
        case = topics.find_conversation(self._database, known.customer) if known else None
        return case.waiting_since if case else None

    def _find_question(self, customer: str, thread: int) -> tuple[int, IndexedMail] | None:
        """Return the last mail that needs an answer and has none, with its time."""
        answer = question = None
        for filing in self._index.list_thread(customer, thread):
            one = self._index.get(filing.row)
            if find_writer(one.mail, self._own) is None:
                answer, question = one, None
            elif answer is None or filing.has_new_subject or not _only_thanks(one, answer):
                question = filing.at_ms, one
        return question


def _only_thanks(one: IndexedMail, answer: IndexedMail) -> bool:
    """Whether nothing but a thank-you is new in a reply, also in its folded text."""
    mail = one.mail
    names = " ".join(sender.name for sender in (mail.sender, answer.mail.sender) if sender)
    has_file = not all(logo for _, logo in one.files)
    if has_file or not is_thanks(mail.text, names) or is_question(answer.mail.text):
        return False
    folded = _WORD.findall(_INTRODUCTION.sub("", mail.folded))
    return set(folded) <= set(_WORD.findall(f"{answer.mail.body} {names}"))
