"""The settings of a node's process."""

import subprocess
import sys

from tests.support.linux import require_linux

# After the first block, glibc would take the second from its heap, and keep it.
PROGRAM = """
from pathlib import Path
from zmqchat.process import return_freed_memory

def read_resident_kib():
    return int(Path("/proc/self/status").read_text().partition("VmRSS:")[2].split()[0])

return_freed_memory()
before = read_resident_kib()
for mib in (25, 20):
    block = b"x" * (mib * 2**20)
    del block
print(read_resident_kib() - before)
"""


def test_freed_memory_returns_to_the_system():
    require_linux()
    assert int(subprocess.check_output([sys.executable, "-c", PROGRAM])) < 5 * 1024
