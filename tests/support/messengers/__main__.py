"""Run the mocks of all messengers on this machine until Ctrl-C, and play their customers."""

import argparse
import mimetypes
import signal
import sys
import tempfile
import threading
from collections.abc import Mapping
from contextlib import ExitStack, suppress
from pathlib import Path

import yaml

from tests.support.messengers.mocks import MOCKS, merge_settings
from tests.support.messengers.service import Fault, MockFile, MockService, Response, Shown

READY = """\
Add this to nodes.yaml, and start the node:

{settings}
To connect them in the browser instead, add only messenger_urls, and enter:

{values}"""
COMMANDS = f"""\
Commands, in which KIND is {", ".join(MOCKS)}:
  KIND 1 TEXT          write as customer 1
  KIND 1 @PATH         send a file
  KIND fail FAULT      fail the next answer: {", ".join(one.name.lower() for one in Fault)}
  KIND down, KIND up   begin or end an outage
  KIND set NAME VALUE  use the id, or a secret, that the node has generated"""


def run_command(mocks: Mapping[str, MockService], line: str) -> None:
    kind, *words = line.strip().split(maxsplit=2)
    mock = mocks[kind]
    match words:
        case ["down" | "up" as state]:
            mock.outage = Response(status=503) if state == "down" else None
        case ["fail", fault]:
            mock.faults.append(Fault[fault.upper()])
        case ["set", setting]:
            name, value = setting.split()
            if name == "id":
                mock.account = value
            else:
                mock.secrets = {**mock.secrets, name: value}
        case [customer, text] if text.startswith("@"):
            path = Path(text[1:])
            content_type = mimetypes.guess_type(path)[0] or "application/octet-stream"
            mock.write(int(customer), "", MockFile(path.name, content_type, path.read_bytes()))
        case [customer, text]:
            mock.write(int(customer), text)
        case _:
            raise ValueError("unknown command")


def print_answers(mock: MockService) -> None:
    """Print what appears on the customers' screens, and what disappears."""
    before: list[Shown] = []
    while not mock.stopped.wait(0.2):
        now = list(mock.shown)
        for sign, these, others in (("-", before, now), ("+", now, before)):
            for one in (one for one in these if one not in others):
                extras = [*one.buttons, *([one.file.name] if one.file else [])]
                print(f"{sign} {mock.kind} {one.address}: {one.text}", extras or "", flush=True)
        before = now


def main() -> None:
    parser = argparse.ArgumentParser("python -m tests.support.messengers", description=__doc__)
    parser.add_argument("ports", nargs="+", type=int, help="the HTTP ports of the local nodes")
    urls = [f"http://127.0.0.1:{port}" for port in parser.parse_args().ports]
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with suppress(KeyboardInterrupt), ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        mocks = {kind: stack.enter_context(mock()) for kind, mock in MOCKS.items()}
        for mock in mocks.values():
            mock.nodes = lambda: urls
            threading.Thread(target=print_answers, args=(mock,), daemon=True).start()
        settings = merge_settings(mock.settings(folder) for mock in mocks.values())
        values = {kind: {**mock.options, **mock.secrets} for kind, mock in mocks.items()}
        print(READY.format(settings=yaml.safe_dump(settings), values=yaml.safe_dump(values)))
        print(COMMANDS, flush=True)
        for line in sys.stdin:
            try:
                run_command(mocks, line)
            except (KeyError, OSError, ValueError) as error:
                print(f"cannot run this: {error}\n{COMMANDS}", flush=True)
        signal.pause()


if __name__ == "__main__":
    main()
