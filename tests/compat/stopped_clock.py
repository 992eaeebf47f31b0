"""Runs the ``zmqchat`` of the working directory with a clock that a test sets: FILE ARGUMENT...

The time is the file's modification time.
"""

import importlib
import runpy
import sys
import time
from pathlib import Path

if __name__ == "__main__":
    clock = Path(sys.argv.pop(1))
    time.time_ns = lambda: clock.stat().st_mtime_ns
    time.time = lambda: clock.stat().st_mtime
    sys.path[0] = str(Path.cwd())
    if "node" in sys.argv:
        # This timer follows the real clock, so only a slow node would report a service's problem.
        importlib.import_module("zmqchat.web.monitoring.health_monitor").FIRST_CHECK_S = 3600.0
    runpy.run_module("zmqchat", run_name="__main__")
