"""Downloads and converts the tiny language model once; ``scripts/test`` runs this module.

Ollama converts the weights, which needs no PyTorch, and llama.cpp reads the result.
"""

import hashlib
import sys
import tempfile
from pathlib import Path

from tests.support.language_models.servers import (
    CONVERTED,
    GGUF,
    MODEL,
    REPEAT_PENALTY,
    STOPS,
    Ollama,
)
from tests.support.processes import CACHE, Process
from zmqchat.features.suggestions.model.download import download
from zmqchat.features.suggestions.model.files import PublishedFile

REPOSITORY = "HuggingFaceTB/SmolLM2-135M-Instruct"
FILES = [
    ("config.json", 861, "8eb740e8bbe4cff95ea7b4588d17a2432deb16e8075bc5828ff7ba9be94d982a"),
    (
        "tokenizer.json",
        2_104_556,
        "9ca9acddb6525a194ec8ac7a87f24fbba7232a9a15ffa1af0c1224fcd888e47c",
    ),
    (
        "tokenizer_config.json",
        3764,
        "4ec77d44f62efeb38d7e044a1db318f6a939438425312dfa333b8382dbad98df",
    ),
    (
        "model.safetensors",
        269_060_552,
        "5af571cbf074e6d21a03528d2330792e532ca608f24ac70a143f6b369968ab8c",
    ),
]
MODELFILE = '''\
FROM .
TEMPLATE """{{ range .Messages }}<|im_start|>{{ .Role }}
{{ .Content }}<|im_end|>
{{ end }}<|im_start|>assistant
"""
'''
PARAMETERS = [
    "num_thread 1",
    "top_k 1",
    f"repeat_penalty {REPEAT_PENALTY}",
    *(f'stop """{stop}"""' for stop in STOPS),
]
MAX_CONVERSION_S = 900


def _download(folder: Path) -> None:
    for name, size, sha256 in FILES:
        download(PublishedFile(name, size, sha256, REPOSITORY), folder, None, lambda _: None)
        if hashlib.sha256((folder / name).read_bytes()).hexdigest() != sha256:
            sys.exit(f"test: {name} of {REPOSITORY} does not have the SHA-256 hash {sha256}")


def _convert(source: Path, target: Path) -> None:
    (source / "Modelfile").write_text(
        MODELFILE + "".join(f"PARAMETER {one}\n" for one in PARAMETERS)
    )
    with Ollama(models=target) as ollama:
        command = ollama.command("create", MODEL, "--quantize", "q8_0")
        with Process(ollama.folder / "create.log", command, cwd=source) as conversion:
            assert conversion.wait(MAX_CONVERSION_S) == 0, conversion.output_tail
    (manifest,) = target.glob(f"manifests/**/{MODEL}/latest")
    for blob in target.glob("blobs/*"):
        if blob.name.removeprefix("sha256-") not in manifest.read_text():
            blob.unlink()  # copies of the source
    weights = max(target.glob("blobs/*"), key=lambda blob: blob.stat().st_size)
    (target / GGUF).symlink_to(weights.relative_to(target))


def _fill_cache() -> None:
    print(f"test: installing {REPOSITORY} in {CONVERTED}", flush=True)
    with tempfile.TemporaryDirectory(dir=CACHE) as work:
        source, target = Path(work, "source"), Path(work, "target")
        source.mkdir()
        _download(source)
        _convert(source, target)
        try:
            target.rename(CONVERTED)
        except OSError:
            if not CONVERTED.exists():  # or another test run was faster
                raise


if __name__ == "__main__" and not CONVERTED.exists():
    _fill_cache()
