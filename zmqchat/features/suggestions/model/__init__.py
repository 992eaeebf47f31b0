"""The embedding model: its download and conversion, and the thread that runs it in a node.

Only `conversion` and `encoder` import the packages of the extra ``suggest``.
"""

import os

# Both libraries read these when they are imported. By default, ONNX Runtime sends usage data to
# Microsoft, and numpy starts one thread per core.
os.environ["ORT_DISABLE_TELEMETRY"] = "1"
os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")
