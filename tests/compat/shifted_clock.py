"""Runs the ``zmqchat`` of the working directory with a clock that is ahead: FILE ARGUMENT...

The lead in seconds is the file's modification time.
"""

import runpy
import sys
import time
from pathlib import Path

if __name__ == "__main__":
    lead, real_ns = Path(sys.argv.pop(1)), time.time_ns
    time.time_ns = lambda: real_ns() + lead.stat().st_mtime_ns
    time.time = lambda: time.time_ns() / 1e9
    sys.path[0] = str(Path.cwd())
    runpy.run_module("zmqchat", run_name="__main__")
