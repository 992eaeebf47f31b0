"""Shares the real model between the nodes of a test file."""

import functools

import pytest

from zmqchat.features.suggestions.model import embedder


@pytest.fixture(scope="module")
def shared_encoder():
    """Load the model once, and compute the vector of each text once."""
    load = embedder._load_encoder

    @functools.cache
    def load_once(path):
        encoder = load(path)
        encoder.encode = functools.cache(encoder.encode)
        return encoder

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(embedder, "_load_encoder", load_once)
        yield
    load_once.cache_clear()
