"""Runs ``zmqchat`` with other constants, and prints the node's counters on `SIGNAL`.

The first argument is a JSON object with the constants of each module.
"""

import asyncio
import importlib
import itertools
import json
import os
import signal
import sqlite3
import sys
import time
from typing import Any
from unittest import mock

from tests.tools.bench.cluster.sqlite_statements import counting_connect
from zmqchat.chat.messages.recovery import Recovery
from zmqchat.cli.main import main

SIGNAL = signal.SIGUSR2


def _run() -> None:
    statements = 0
    numbers = itertools.count(1)
    init = Recovery.__init__

    def count(_sql: str) -> None:
        nonlocal statements
        statements += 1

    def report(recovery: Recovery) -> None:
        counters = {
            "statements": statements,
            "cpu_ms": 1000 * time.process_time(),
            "feeds": len(recovery._feeds.conversations()),
            "sending_rows": recovery._rows.is_busy,
            "python_blocks": sys.getallocatedblocks(),
        }
        os.write(1, f"counters {next(numbers)}: {json.dumps(counters)}\n".encode())

    def watch(recovery: Recovery, *arguments: Any, **options: Any) -> None:
        init(recovery, *arguments, **options)
        asyncio.get_running_loop().add_signal_handler(SIGNAL, report, recovery)

    for module, constants in json.loads(sys.argv.pop(1)).items():
        mock.patch.multiple(importlib.import_module(module), **constants).start()
    mock.patch.object(sqlite3, "connect", counting_connect(count)).start()
    mock.patch.object(Recovery, "__init__", watch).start()
    main()


if __name__ == "__main__":
    _run()
