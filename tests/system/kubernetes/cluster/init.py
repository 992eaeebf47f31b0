"""The cluster's process 1. When it ends, the kernel ends all others."""

import os

from tests.system.kubernetes.cluster import addons, components, confinement

STARTED = "the cluster has started"

if __name__ == "__main__":
    confinement.confine()
    components.start()
    addons.install()
    os.write(1, f"{STARTED}\n".encode())
    while True:
        os.wait()  # it inherits the containers' processes
