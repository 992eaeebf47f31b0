"""Runs zmqchat commands against a test cluster."""

from tests.support.cluster_processes import ClusterProcesses
from tests.support.processes import ZMQCHAT, Process


def run_command(cluster: ClusterProcesses, *args: str, check: bool = True) -> str:
    """Run a command with the cluster's configuration, and return its stdout and stderr."""
    argv = (*ZMQCHAT, *args, "--config", str(cluster.config_file))
    with Process(cluster.folder / "commands.log", argv) as command:
        code = command.wait()
    assert code == 0 or not check, command.output_tail
    return command.output
