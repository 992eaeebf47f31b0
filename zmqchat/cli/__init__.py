"""The command line interface; `main` is the entry point."""

import sys

# Checked here, because the commands import modules that Windows lacks.
if sys.platform == "win32":
    sys.exit("zmqchat does not run on Windows itself; use WSL, the Windows Subsystem for Linux.")
