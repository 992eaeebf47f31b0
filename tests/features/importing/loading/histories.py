"""A source whose histories are written as short scripts."""

import msgspec

from zmqchat.config import Config
from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.errors import FileUnavailable
from zmqchat.features.importing.format.source import Catalog, History, Source
from zmqchat.features.importing.loading.load import load
from zmqchat.store.db.transactions import open_database

START_MS = 1_500_000_000_000  # in 2017


def at(minute):
    return records.from_ms(START_MS + minute * 60_000)


def history(*threads, name="zoe", **fields):
    """In a thread, q1 is a question in minute 1, a2 an answer, n3 a note and g4 a good rating.

    #word is a label, and "open" leaves the thread open.
    """
    messages, entries, topics = [], [], []
    for thread in threads:
        words, first_seq = thread.split(), len(messages) + 1
        for word in (word for word in words if word[0] in "qang"):
            author = name if word[0] in "qg" else "ada"
            one = {"id": word, "author": author, "msg": word, "create_time": at(int(word[1:]))}
            if word[0] in "qa":
                messages.append(records.Message(**one))
            else:
                kind = "note" if word[0] == "n" else "good"
                entries.append(records.Entry(**one, kind=kind, seq=len(messages)))
        topic = records.Topic(id=words[0], first_seq=first_seq, started_at=at(int(words[0][1:])))
        topic.ended_at = None if "open" in words else messages[-1].create_time
        topic.labels = [word[1:] for word in words if word[0] == "#"]
        topics.append(topic)
    case = records.Conversation(conversation=name, done=all(one.ended_at for one in topics))
    return History(conversation=case, messages=messages, entries=entries, topics=topics, **fields)


class Scripted(Source):
    """Yields the given histories, and calls the functions between them."""

    identity = "scripted"

    def __init__(self, histories, *, keeps_names=True, files=None, **catalog):
        self._histories, self._files, self._catalog = histories, files or {}, Catalog(**catalog)
        self.keeps_names = keeps_names

    def scan(self, *_):
        return None

    def catalog(self):
        return self._catalog

    def histories(self, known):
        for one in self._histories:
            if callable(one):  # something happens here meanwhile
                one()
            elif not (one.marks and all(map(known, one.marks))):
                yield one

    def open_file(self, file, _):
        if file.id not in self._files:
            raise FileUnavailable
        yield self._files[file.id]


def run(db, *histories, config=None, dry_run=False, on_progress=lambda _: None, **options):
    values = Config(nodes=[], database=db.url)
    for name, changes in ({"limits": {"free_disk_bytes": 0}} | (config or {})).items():
        section = msgspec.structs.replace(getattr(values, name), **changes)
        values = msgspec.structs.replace(values, **{name: section})
    with open_database(db.url) as transactions:
        source = Scripted(histories, **options)
        return load(transactions, values, source, dry_run=dry_run, on_progress=on_progress)


def column(db, sql):
    return [value for (value,) in db.run(sql)]


def texts(db):
    return " ".join(column(db, "SELECT msg FROM message ORDER BY conversation_id, seq"))


def counts(findings):
    return {reason: finding.count for reason, finding in findings.items()}
