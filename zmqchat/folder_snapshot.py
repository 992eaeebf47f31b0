"""Lists the files of a folder, and detects when one is edited, added or removed."""

import os
from pathlib import Path


class FolderSnapshot:
    """The files that end with one of ``suffixes``, as they were when the snapshot was taken.

    Hidden files, such as an editor's lock files, are left out.
    """

    def __init__(self, folder: Path, suffixes: tuple[str, ...], *, recursive: bool) -> None:
        self.folder = folder
        self._mtimes_ns: dict[bytes, int | None] = {}  # bytes, which need no encoding per check
        self.files = tuple(map(Path, sorted(self._scan(str(folder), suffixes, recursive))))

    def is_outdated(self) -> bool:
        """Return whether a file was edited, added or removed.

        No folder is listed again, since a folder's modification time changes with its entries.
        """
        return list(map(_read_mtime_ns, self._mtimes_ns)) != list(self._mtimes_ns.values())

    def _scan(self, folder: str, suffixes: tuple[str, ...], recursive: bool) -> list[str]:
        self._watch(folder)  # before listing it, or a new file could be missed
        try:
            with os.scandir(folder) as listing:
                entries = [entry for entry in listing if not entry.name.startswith(".")]
        except FileNotFoundError:
            return []
        files = []
        for entry in entries:
            if recursive and entry.is_dir(follow_symlinks=False):
                files += self._scan(entry.path, suffixes, recursive)
            elif entry.name.endswith(suffixes) and entry.is_file():
                self._watch(entry.path)
                files.append(entry.path)
        return files

    def _watch(self, path: str) -> None:
        encoded = os.fsencode(path)
        self._mtimes_ns[encoded] = _read_mtime_ns(encoded)


def _read_mtime_ns(path: bytes) -> int | None:
    try:
        return os.stat(path).st_mtime_ns  # noqa: PTH116 - faster, and called for every asset
    except FileNotFoundError, NotADirectoryError:
        return None
