"""The vectors of the real model, and the thread that computes them."""

import asyncio
import subprocess
import sys
import threading

import pytest

from tests.support.model import loaded_embedder
from zmqchat.features.suggestions.model.embedder import MAX_QUEUED, ModelUnavailable

# The similarity to the first text, as the library transformers computes it with float weights.
SIMILARITIES = {
    "Where is my parcel?": 1,
    "Wo ist mein Paket?": 0.76,
    "Где моя посылка?": 0.75,
    "我的包裹在哪里？": 0.80,
    "荷物はどこですか": 0.67,
    "أين طردي؟": 0.74,
    "मेरा पार्सल कहाँ है?": 0.85,
    "내 소포는 어디에 있나요?": 0.76,
    "Can I pay by card?": 0.16,
}


async def test_vectors_match_the_published_model_for_any_text(model_dir):
    async with loaded_embedder(model_dir) as embedder:
        vectors = await embedder.embed(list(SIMILARITIES))
        assert vectors @ vectors[0] == pytest.approx(list(SIMILARITIES.values()), abs=0.06)
        odd = await embedder.embed(["a " * 200, "a " * 1_000_000, "", "\0\ud800", "𓀀"])
        assert (odd * odd).sum(axis=1) == pytest.approx(1, abs=1e-4)
        assert (odd[0] == odd[1]).all()
        assert (odd.dtype, (await embedder.embed([])).shape) == ("float32", (0, 384))


async def test_requests_overtake_background_work_and_their_queue_is_bounded(model_dir):
    async with loaded_embedder(model_dir) as embedder:
        work = [asyncio.create_task(embedder.embed(["a"], background=True)) for _ in range(10)]
        await asyncio.sleep(0)
        assert await embedder.run(lambda: sum(task.done() for task in work)) <= 1
        await asyncio.gather(*work)

        release = threading.Event()
        queued = asyncio.gather(*(embedder.run(release.wait) for _ in range(MAX_QUEUED)))
        await asyncio.sleep(0)
        release.set()
        with pytest.raises(ModelUnavailable, match="busy"):
            await embedder.embed(["a"])
        await queued
        assert len(await embedder.embed(["a"])) == 1


@pytest.mark.long
def test_a_node_imports_nothing_of_the_extra_and_disables_its_telemetry(monkeypatch):
    monkeypatch.setenv("ORT_DISABLE_TELEMETRY", "0")
    program = (
        "import os, sys, zmqchat.node; print(os.environ['ORT_DISABLE_TELEMETRY'],"
        " *{'numpy', 'onnx', 'onnxruntime', 'sentencepiece'} & set(sys.modules))"
    )
    assert subprocess.check_output([sys.executable, "-c", program], text=True) == "1\n"
