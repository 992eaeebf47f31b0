"""Reads the support bundle."""

import tarfile
from typing import Any

HOOK = "/services/T0ken-in-the-path"


def content(tar: tarfile.TarFile, one: tarfile.TarInfo) -> str:
    """Read one file of an archive."""
    file: Any = tar.extractfile(one)
    return str(file.read().decode())
