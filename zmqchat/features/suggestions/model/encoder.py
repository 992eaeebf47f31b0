"""Computes the vector of a text. Every call blocks."""

from collections.abc import Sequence
from pathlib import Path

import numpy as np
import onnxruntime
from numpy.typing import NDArray
from sentencepiece import SentencePieceProcessor

from zmqchat.features.suggestions.model.files import DIMENSIONS, MAX_TOKENS

MAX_CHARS = 2000
# The model numbers its special tokens differently from the tokenizer, and all others one higher.
_START, _END, _UNKNOWN = 0, 2, 3


class Encoder:
    """The model in memory, loaded from the file that `conversion` writes."""

    def __init__(self, path: Path) -> None:
        options = onnxruntime.SessionOptions()
        options.intra_op_num_threads = options.inter_op_num_threads = 1
        options.enable_mem_pattern = False  # it would store a plan for each text length
        with path.open("rb") as file, np.lib.npyio.NpzFile(file) as arrays:
            self._session = onnxruntime.InferenceSession(
                arrays["graph"].tobytes(), options, providers=["CPUExecutionProvider"]
            )
            self._tokenizer = SentencePieceProcessor(model_proto=arrays["tokenizer"].tobytes())
            self._words, self._scales = arrays["words"], arrays["scales"]
            self._positions = arrays["positions"]

    def encode(self, text: str) -> NDArray[np.float32]:
        """Return a unit vector for the beginning of a text."""
        pieces = self._tokenizer.encode(text[:MAX_CHARS].encode(errors="replace").decode())
        ids = [_START, *(one + 1 if one else _UNKNOWN for one in pieces[: MAX_TOKENS - 2]), _END]
        tokens = self._words[ids] * self._scales[ids, None] + self._positions[: len(ids)]
        (states,) = self._session.run(None, {"tokens": tokens})
        total = states.sum(axis=0)
        return np.asarray(total / np.linalg.norm(total), np.float32)

    @staticmethod
    def stack(vectors: Sequence[NDArray[np.float32]]) -> NDArray[np.float32]:
        return np.array(vectors, np.float32).reshape(-1, DIMENSIONS)
