"""The real suggestion model, which ``scripts/test`` downloads once by running this module."""

import contextlib
import tempfile
from collections.abc import AsyncIterator
from pathlib import Path

import pytest

from tests.support.client import until
from tests.support.processes import CACHE
from zmqchat.config.sections.suggestions import SuggestionsConfig
from zmqchat.features.suggestions.model.download import download
from zmqchat.features.suggestions.model.embedder import Embedder
from zmqchat.features.suggestions.model.files import PUBLISHED, has_extra, model_file
from zmqchat.features.suggestions.model.installation import install

FOLDER = CACHE / "models"
SOURCE = FOLDER.with_name("published-model")  # for the tests of the conversion


@pytest.fixture(scope="session")
def model_dir() -> Path:
    """The folder with the converted model. Do not write to it. Tests that use it are long."""
    if not has_extra():
        pytest.skip("onnxruntime")
    if not model_file(FOLDER).exists():
        pytest.skip("the suggestion model")
    return FOLDER


@pytest.fixture(scope="session")
def with_model(model_dir: Path) -> SuggestionsConfig:
    """The ``suggestions`` section for a node that runs the model."""
    return SuggestionsConfig(enabled=True, model_dir=str(model_dir))


async def model_ready(node) -> Embedder:
    """Wait until a node in this process has loaded the model."""
    embedder = node.services.component(Embedder)
    await until("the model", lambda: embedder.is_ready or embedder.failure, lambda: "not loaded")
    assert embedder.is_ready, embedder.failure
    return embedder


@contextlib.asynccontextmanager
async def loaded_embedder(folder: Path = FOLDER) -> AsyncIterator[Embedder]:
    """Run the model without a node."""
    embedder = Embedder()
    try:
        await embedder.load(model_file(folder))
        assert embedder.is_ready, embedder.failure
        yield embedder
    finally:
        await embedder.close()


def _fill_cache() -> None:
    SOURCE.mkdir(parents=True, exist_ok=True)
    for file in PUBLISHED:
        if not (SOURCE / file.name).exists():
            print(f"test: downloading {file.name} to {SOURCE}")
            with tempfile.TemporaryDirectory(dir=SOURCE) as work:
                download(file, Path(work), None, lambda _: None)
                Path(work, file.name).replace(SOURCE / file.name)
    install(FOLDER, lambda _: None, source=SOURCE)


if __name__ == "__main__":
    _fill_cache()
