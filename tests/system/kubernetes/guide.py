"""Runs the commands of docs/operators/kubernetes.md, with the test cluster's names."""

import re
import textwrap

from tests.support.processes import ROOT
from tests.system.containers.machine import run
from tests.system.kubernetes.cluster import layout

PAGE = ROOT / "docs/operators/kubernetes.md"
FOLDER = layout.HOME / "zmqchat-kubernetes"
OWN_VALUES = {
    "mysql://zmqchat@db.example.com/zmqchat": layout.DATABASE,
    "a long password": layout.DATABASE_PASSWORD,
    "/path/to/cert.pem": str(layout.CERTIFICATE),
    "/path/to/key.pem": str(layout.KEY),
}


def read_commands(heading):
    """Return the blocks of commands below a heading."""
    section = PAGE.read_text().split(f"\n## {heading}\n")[1].split("\n## ")[0]
    for example, value in OWN_VALUES.items():
        section = section.replace(example, value)
    return [
        textwrap.dedent(block) for block in re.findall(r"```sh\n(.*?) *```", section, re.DOTALL)
    ]


def follow(commands):
    """Run commands in the operator's copy of the manifests, and return their output."""
    return run(f"cd {FOLDER}\n{commands}")


def install():
    """Return the link that signs the first admin in."""
    build, *steps = read_commands("Install")
    assert f"docker push {layout.IMAGE}" in build  # the cluster has it already
    output = run(f"cd {ROOT}\n{''.join(steps)}")
    assert "violate PodSecurity" not in output
    return re.search(r"https://\S+#link=\S+", output)[0]
