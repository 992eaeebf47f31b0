"""Which model is used, where it is stored, and which packages it needs."""

import importlib.util
from pathlib import Path
from typing import NamedTuple

from zmqchat.config import Config
from zmqchat.config.formats import sqlite_path
from zmqchat.errors import ZmqchatError

REPOSITORY = "sentence-transformers/paraphrase-multilingual-MiniLM-L12-v2"
# Names the converted file, and is stored with vectors. Change it whenever either would differ.
MODEL_ID = "multilingual-minilm-l12-1"
DIMENSIONS = 384
MAX_TOKENS = 128  # the length that the model was trained on

NO_EXTRA = "the extra 'suggest' is not installed; run: pip install 'zmqchat[suggest]'"
_PACKAGES = ("numpy", "onnx", "onnxruntime", "sentencepiece")
_SERVICE_FOLDER = Path("/var/lib/zmqchat")


class ModelError(ZmqchatError):
    """The model cannot be installed, for a reason that an operator can fix."""


class PublishedFile(NamedTuple):
    """A file on Hugging Face."""

    name: str
    size: int
    sha256: str
    repository: str = REPOSITORY


TOKENIZER = PublishedFile(
    "sentencepiece.bpe.model",
    5_069_051,
    "cfc8146abe2a0488e9e2a0c56de7952f7c11ab059eca145a0a727afce0db2865",
)
WEIGHTS = PublishedFile(
    "model.safetensors",
    470_641_600,
    "eaa086f0ffee582aeb45b36e34cdd1fe2d6de2bef61f8a559a1bbc9bd955917b",
)
PUBLISHED = (TOKENIZER, WEIGHTS)


def has_extra() -> bool:
    """Whether the packages are installed. None of them is imported."""
    return all(importlib.util.find_spec(name) for name in _PACKAGES)


def model_folder(config: Config) -> Path:
    if config.suggestions.model_dir is not None:
        return Path(config.suggestions.model_dir)
    if (database := sqlite_path(config.database)) is not None:
        return Path(database).parent / "models"
    if _SERVICE_FOLDER.is_dir():
        return _SERVICE_FOLDER / "models"
    return Path.home() / ".local/share/zmqchat/models"


def model_file(folder: Path) -> Path:
    """Return the path of the converted model: numpy arrays in a ZIP archive, with checksums."""
    return folder / f"{MODEL_ID}.npz"
