"""Builds the cluster's images with Podman, on the stand-in bases of tests/system/containers."""

import subprocess

from tests.support.processes import CACHE, ROOT
from tests.system.kubernetes.cluster import layout

PODMAN = ROOT / "tests/system/containers/podman"
STORE = CACHE / "containers"
# The idle image holds each pod's namespaces, in place of Kubernetes' `pause`.
BUILD = f"""
    docker build --tag {layout.IMAGE} --file docs/deploy/Dockerfile .
    docker tag {layout.IMAGE} {layout.NEXT_IMAGE}
    printf 'FROM python:3.14-slim\\nUSER 65535\\nENTRYPOINT ["sleep", "infinity"]' >/run/Dockerfile
    docker build --tag {layout.IDLE_IMAGE} --file /run/Dockerfile docs/deploy
    rm -f "$1"
    docker save --multi-image-archive --output "$1" \\
        {layout.IMAGE} {layout.NEXT_IMAGE} {layout.IDLE_IMAGE} {layout.DATABASE_IMAGE}
"""


def build(source=ROOT):
    """Build them from a checkout, and save them for the cluster's start."""
    layout.FOLDER.mkdir(parents=True, exist_ok=True)
    subprocess.run((PODMAN / "download", STORE), check=True)
    argv = (PODMAN / "run", STORE, "bash", "-ec", BUILD, "build", layout.IMAGES)
    subprocess.run(argv, cwd=source, check=True)
