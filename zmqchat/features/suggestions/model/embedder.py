"""Runs the model, and calculations on its vectors, in one low-priority thread."""

import asyncio
import logging
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import TYPE_CHECKING

from zmqchat.errors import ZmqchatError
from zmqchat.features.suggestions.model.files import MODEL_ID
from zmqchat.store.db.threads import lower_priority

if TYPE_CHECKING:
    import numpy as np
    from numpy.typing import NDArray

    from zmqchat.features.suggestions.model.encoder import Encoder

log = logging.getLogger(__name__)

MAX_QUEUED = 64


class ModelUnavailable(ZmqchatError):  # noqa: N818 - names a state
    """The model is not loaded, has failed, or has too much work queued."""


def _load_encoder(path: Path) -> Encoder:
    from zmqchat.features.suggestions.model.encoder import Encoder  # noqa: PLC0415 - an extra

    encoder = Encoder(path)
    encoder.encode("A model that cannot run must fail now.")
    return encoder


class Embedder:
    """Turns texts into vectors. Its thread starts with the first `load`."""

    model_id = MODEL_ID

    def __init__(self) -> None:
        self.failure = ""  # why the model could not be loaded, or was unloaded
        self._encoder: Encoder | None = None
        self._thread = ThreadPoolExecutor(1, "model", initializer=lower_priority)
        self._background_turn = asyncio.Lock()
        self._queued = 0

    @property
    def is_ready(self) -> bool:
        return self._encoder is not None

    async def load(self, path: Path) -> None:
        """Load the model, or set `failure`."""
        try:
            self._encoder = await asyncio.wrap_future(self._thread.submit(_load_encoder, path))
        except Exception as error:  # noqa: BLE001 - the libraries' errors share no base class
            self.failure = f"cannot load {path}: {str(error) or type(error).__name__}"
        else:
            self.failure = ""

    def unload(self, failure: str = "") -> None:
        self._encoder, self.failure = None, failure

    async def close(self) -> None:
        self.unload()
        await asyncio.to_thread(self._thread.shutdown)

    async def embed(self, texts: Sequence[str], background: bool = False) -> NDArray[np.float32]:
        """Return one unit vector per text, or raise `ModelUnavailable`.

        Callers take turns after each text. All ``background`` callers together count as one.
        """
        embed_one = self._embed_in_background if background else self._embed
        vectors = [await embed_one(text) for text in texts]
        return self._require_encoder().stack(vectors)

    async def run[*Arguments, Result](
        self, function: Callable[[*Arguments], Result], *args: *Arguments
    ) -> Result:
        """Call a short function in the model's thread, or raise `ModelUnavailable`."""
        self._require_encoder()
        if self._queued >= MAX_QUEUED:
            raise ModelUnavailable("the model is busy")
        self._queued += 1
        try:
            return await asyncio.get_running_loop().run_in_executor(self._thread, function, *args)
        finally:
            self._queued -= 1

    async def _embed_in_background(self, text: str) -> NDArray[np.float32]:
        async with self._background_turn:
            return await self._embed(text)

    async def _embed(self, text: str) -> NDArray[np.float32]:
        try:
            return await self.run(self._require_encoder().encode, text)
        except ModelUnavailable:
            raise
        except Exception as error:
            log.exception("the suggestion model failed, will load it again")
            self.unload(f"the model failed with {type(error).__name__}")
            raise ModelUnavailable(self.failure) from error

    def _require_encoder(self) -> Encoder:
        if self._encoder is None:
            raise ModelUnavailable("the model is not loaded")
        return self._encoder
