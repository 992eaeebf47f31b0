"""Ollama and llama.cpp with a tiny model: loopback only, one thread, greedy sampling."""

import abc
import contextlib
import tempfile
from collections.abc import Iterator
from http.client import HTTPConnection, HTTPException
from pathlib import Path

import pytest

from tests.support.ports import free_ports
from tests.support.processes import CACHE, GUARD, Process, wait_until
from tests.support.resource import Resource

MODEL = "small"
KEY = "model-secret"
TIMEOUT_S = 600  # for one request on a busy machine
CONVERTED = CACHE / "language-model-1"  # raise the number whenever the contents would differ
GGUF = "model.gguf"
# The model rambles, and its words depend on the CPU's rounding. To get complete responses
# everywhere, the servers penalise repetition and end each response after its first sentence.
REPEAT_PENALTY = 1.1
STOPS = [mark + space for mark in ".?!" for space in " \n"]


class ModelServer(Resource):
    """Runs during a ``with`` block. ``context`` limits the tokens of a prompt and its response."""

    name: str
    program: Path  # a fixed version, since tests describe its behaviour
    health_path: str

    def __init__(self, context: int = 512, models: Path = CONVERTED) -> None:
        self.context, self.models = context, models
        (self.port,) = free_ports(1)
        self.url = f"http://127.0.0.1:{self.port}/v1"

    @classmethod
    def is_installed(cls) -> bool:
        return cls.program.exists() and CONVERTED.exists()

    @abc.abstractmethod
    def arguments(self) -> list[str]: ...

    @abc.abstractmethod
    def variables(self) -> dict[str, object]: ...

    def command(self, *arguments: str) -> list[str]:
        """Return a command that inherits no settings, keys or proxy from the environment."""
        variables = {"HOME": self.folder, "TMPDIR": self.folder, **self.variables()}
        assignments = [f"{name}={value}" for name, value in variables.items()]
        return ["env", "-i", *assignments, str(self.program), *arguments]

    def held(self) -> Iterator[None]:
        with tempfile.TemporaryDirectory() as folder:
            self.folder = Path(folder)
            argv = [*GUARD, self.name, *self.command(*self.arguments())]
            with Process(self.folder / "log", argv) as self.process:
                wait_until(
                    self._is_ready, self.name, state=lambda: self.process.output_tail, every_s=0.1
                )
                yield

    def _is_ready(self) -> bool:
        assert self.process.returncode is None, self.process.output_tail
        with contextlib.closing(HTTPConnection("127.0.0.1", self.port, timeout=5)) as connection:
            try:
                connection.request("GET", self.health_path)
                with connection.getresponse() as response:
                    return response.status == 200
            except OSError, HTTPException:
                return False


class Ollama(ModelServer):
    """Its threads and sampling are set during the conversion."""

    name = "ollama"
    program = CACHE / "ollama-0.24.0/bin/ollama"
    health_path = "/"

    def arguments(self) -> list[str]:
        return ["serve"]

    def variables(self) -> dict[str, object]:
        return {
            "OLLAMA_HOST": f"127.0.0.1:{self.port}",
            "OLLAMA_MODELS": self.models,
            "OLLAMA_CONTEXT_LENGTH": self.context,
            "OLLAMA_NO_CLOUD": 1,
            "OLLAMA_NOPRUNE": 1,  # several servers share the folder
        }


class LlamaCpp(ModelServer):
    """Reads the file that Ollama has converted."""

    name = "llama.cpp"
    program = CACHE / "llama.cpp-9222/bin/llama-server"
    health_path = "/health"

    def arguments(self) -> list[str]:
        return [
            *("--model", str(self.models / GGUF), "--alias", MODEL, "--api-key", KEY),
            *("--host", "127.0.0.1", "--port", str(self.port), "--offline", "--no-ui"),
            *("--threads", "1", "--parallel", "1", "--ctx-size", str(self.context)),
            *("--top-k", "1", "--repeat-penalty", str(REPEAT_PENALTY), "--device", "none"),
            *(word for stop in STOPS for word in ("--reverse-prompt", stop)),
        ]

    def variables(self) -> dict[str, object]:
        return {"MKL_NUM_THREADS": 1, "OMP_NUM_THREADS": 1}


SERVERS = [
    pytest.param(Ollama, id="ollama", marks=pytest.mark.large),
    pytest.param(LlamaCpp, id="llama_cpp", marks=pytest.mark.large),
]


def installed(kind: type[ModelServer]) -> type[ModelServer]:
    """Skip the test if the server or the model is missing."""
    if not kind.is_installed():
        pytest.skip(kind.name)
    return kind
