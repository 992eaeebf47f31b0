"""Stretches a node's timeouts inside pytest, before any module of a node is imported.

Node processes and the programs in ``tools`` keep the real timeouts.
"""

import os
import sys

# The one factor for deadlines: `PATIENCE_S` grows with it too.
TIME_FACTOR = float(os.environ.get("ZMQCHAT_TIME_FACTOR", "12"))
IS_PYTEST = "pytest" in sys.modules  # false in the programs in ``tools``, which measure times

if IS_PYTEST:
    from zmqchat import timeouts

    timeouts.FACTOR = TIME_FACTOR
