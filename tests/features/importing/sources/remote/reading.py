"""Reads a mock as the loader would, without a database."""

from contextlib import closing

from tests.support.help_desks.chatwoot import MockChatwoot
from zmqchat.features.importing.format.report import ImportReport
from zmqchat.features.importing.sources.chatwoot.source import ChatwootSource
from zmqchat.features.importing.sources.intercom.source import IntercomSource


def source_of(desk, **changes):
    kind = ChatwootSource if isinstance(desk, MockChatwoot) else IntercomSource
    return kind(**{"url": desk.url, "token": desk.token, "allow_internal": True, **changes})


class Reading:
    """Everything that a source yields."""

    def __init__(self, desk, known=(), progress=lambda *_: None, **changes):
        self.report = ImportReport()
        self.histories, self.messages, self.entries, self.marks = [], [], [], []
        with closing(source_of(desk, **changes)) as source:
            source.scan(self.report, progress)
            self.identity, self.catalog = source.identity, source.catalog()
            for history in source.histories(known.__contains__):
                self.histories.append(history)
                self.messages += history.messages
                self.entries += history.entries
                self.marks += history.marks
        self.texts = [message.msg for message in self.messages]
        self.notes = [entry.msg for entry in self.entries if entry.kind == "note"]
