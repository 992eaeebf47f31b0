"""Skips the tests that need Linux on other systems."""

import sys
import unittest

IS_LINUX = sys.platform == "linux"


def require_linux() -> None:
    """Call before using /proc, setpriv, or a loopback address other than 127.0.0.1."""
    if not IS_LINUX:
        raise unittest.SkipTest("needs Linux")  # the tools share helpers, and import no pytest
