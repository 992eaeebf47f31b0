"""Cuts a backup file into small files, and joins them again, without needing room for a copy.

restic stores a large file in parts of a megabyte or two, and a small file as one. A day changes
index pages that lie scattered between the attachments, so most of a large part would be unchanged.
"""

import shutil
from pathlib import Path

PIECE_BYTES = 128 * 1024
_PER_FOLDER = 1000


def split_file(file: Path) -> None:
    """Replace FILE by the folder FILE.pieces; ``cat FILE.pieces/*/*`` prints its content."""
    with file.open("r+b") as source:
        for offset in reversed(range(0, file.stat().st_size, PIECE_BYTES)):
            group, number = divmod(offset // PIECE_BYTES, _PER_FOLDER)
            piece = _folder_of(file) / f"{group:05}" / f"{number:03}"
            piece.parent.mkdir(parents=True, exist_ok=True)
            source.seek(offset)
            piece.write_bytes(source.read(PIECE_BYTES))
            if number % 64 == 0:
                source.truncate(offset)
    file.unlink()


def join_file(file: Path) -> None:
    file.touch(0o600)
    with file.open("ab") as target:
        for piece in sorted(_folder_of(file).glob("*/*")):
            target.write(piece.read_bytes())
            piece.unlink()
    shutil.rmtree(_folder_of(file), ignore_errors=True)


def total_bytes(file: Path) -> int:
    """Return the size that a file had before it was split."""
    return sum(piece.stat().st_size for piece in _folder_of(file).glob("*/*"))


def _folder_of(file: Path) -> Path:
    return file.with_name(f"{file.name}.pieces")
