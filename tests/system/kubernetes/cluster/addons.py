"""Installs Traefik, MariaDB and volumes in the running cluster."""

import json
import shutil
import subprocess
from pathlib import Path
from string import Template

from tests.support.certificates import make_authority
from tests.system.kubernetes.cluster import layout
from tests.system.kubernetes.cluster.components import wait_for

VOLUMES = 5  # each serves one claim


def install():
    make_authority(layout.STATE, layout.CERTIFICATE.stem, f"DNS:{layout.DOMAIN}")
    manifests = Template(Path(__file__).with_suffix(".yaml").read_text()).substitute(
        idle_image=layout.IDLE_IMAGE,
        traefik=shutil.which("traefik"),
        database_image=layout.DATABASE_IMAGE,
        database_password=layout.DATABASE_PASSWORD,
    )
    volumes = [json.dumps(_create_volume(f"volume-{number}")) for number in range(VOLUMES)]
    documents = "\n---\n".join([manifests, *volumes])
    subprocess.run(("kubectl", "apply", "--filename=-"), input=documents, text=True, check=True)
    wait_for("kubectl", "wait", "--for=condition=Available", "deployment", "--all", "-A")


def _create_volume(name):
    """Like a cloud's disk, a local volume belongs to root, and obeys ``fsGroup``."""
    folder = Path("/var/lib/volumes", name)
    folder.mkdir(parents=True)
    here = {"key": "kubernetes.io/hostname", "operator": "In", "values": [layout.MACHINE]}
    return {
        "apiVersion": "v1",
        "kind": "PersistentVolume",
        "metadata": {"name": name},
        "spec": {
            "storageClassName": "local",
            "capacity": {"storage": "1Ti"},
            "accessModes": ["ReadWriteOnce"],
            "local": {"path": str(folder)},
            "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [here]}]}},
        },
    }
