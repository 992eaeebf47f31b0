"""Remembers the latest case entries that changed no agent's bell, so that they wake no node."""

import collections
import threading

from zmqchat.protocol.cases import Entry

MAX_ENTRIES = 200


class QuietEntries:
    """An entry that is missing here only causes a needless check of the bells."""

    def __init__(self) -> None:
        # With the time, since the id of an entry that was rolled back may be used again.
        self._keys = collections.deque[tuple[int, str]](maxlen=MAX_ENTRIES)
        self._lock = threading.Lock()

    def add(self, entry: Entry) -> None:
        with self._lock:
            self._keys.append((entry.id, entry.create_time))

    def __contains__(self, entry: Entry) -> bool:
        with self._lock:
            return (entry.id, entry.create_time) in self._keys
