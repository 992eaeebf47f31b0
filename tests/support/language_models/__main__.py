"""Run a tiny language model on this machine until Ctrl-C. It is too weak for real use."""

import argparse
import signal
from contextlib import suppress

from tests.support.language_models.servers import KEY, MODEL, LlamaCpp, Ollama

KINDS = {kind.name: kind for kind in (Ollama, LlamaCpp)}
MIN_CONTEXT, MAX_CONTEXT = 256, 8192


def main() -> None:
    parser = argparse.ArgumentParser("python -m tests.support.language_models", description=__doc__)
    parser.add_argument("server", nargs="?", choices=KINDS, default=Ollama.name)
    parser.add_argument("--context", type=int, default=1024, help="in tokens [%(default)s]")
    options = parser.parse_args()
    if not MIN_CONTEXT <= options.context <= MAX_CONTEXT:
        parser.error(f"--context: expected {MIN_CONTEXT} to {MAX_CONTEXT}")
    if not (kind := KINDS[options.server]).is_installed():
        parser.error(f"{kind.name} or the model is missing; scripts/test --all installs them")
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with suppress(KeyboardInterrupt), kind(options.context) as server:
        print(f"address:  {server.url}\nmodel:    {MODEL}\nkey:      {KEY}")
        print(f"log:      {server.folder}/log", flush=True)
        signal.pause()


if __name__ == "__main__":
    main()
