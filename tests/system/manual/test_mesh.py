"""Follows the walk of docs/operators/mesh.md, with the page's files and commands on free ports."""

import re

import pytest

from tests.support.manual import ACTIVATED, Manual
from tests.support.processes import GUARD, PATIENCE_S, ROOT, Process, wait_until
from zmqchat.cluster.online import LINGER_S

pytestmark = pytest.mark.cluster

PAGE = (ROOT / "docs/operators/mesh.md").read_text(encoding="utf-8")


class Terminal(Process):
    """A shell with the environment activated. Its jobs end with it."""

    def __init__(self, folder, name):
        self._input = folder / f"{name}.input"
        self._input.touch()
        shell = f"tail -n +1 -f {self._input.name} | bash -e"
        argv = [*GUARD, name, "bash", "-c", shell]
        super().__init__(folder / f"{name}.log", argv, env=ACTIVATED, cwd=folder)

    def enter(self, commands):
        with self._input.open("a") as file:
            file.write(commands)

    def wait_for(self, text):
        assert f"`{text}`" in PAGE
        self._wait(text, lambda: text in self.output)

    def wait_for_status(self, text):
        assert f"`{text}`" in PAGE
        self._wait(text, lambda: re.findall(r"ann is \w+", self.output)[-1:] == [text])

    def wait_for_messages(self, node):
        """Wait for two more, since the first may have been on its way already."""
        text = f"from {node} took"
        expected = self.output.count(text) + 2
        self._wait(text, lambda: self.output.count(text) >= expected)

    def _wait(self, what, condition):
        wait_until(condition, what, state=lambda: self.output_tail, within_s=PATIENCE_S + LINGER_S)


def test_the_walk_loses_no_message(tmp_path):
    manual = Manual(tmp_path)
    (config,) = manual.blocks("docs/operators/forwarder.md", "yaml")
    (open_mode,), (client,), commands = (
        manual.blocks("docs/operators/mesh.md", language) for language in ("yaml", "python", "sh")
    )
    start_f1_and_n1, start_desk, start_n2, start_ann, *failures, stop = commands
    kill_f1, restart_f1, kill_n2, kill_ann = failures
    (tmp_path / "nodes.yaml").write_text(config + open_mode)
    (tmp_path / "client.py").write_text(client)

    with Terminal(tmp_path, "cluster") as cluster:
        cluster.enter(start_f1_and_n1)
        cluster.wait_for("n1 ready")
        with Terminal(tmp_path, "desk") as desk:
            desk.enter(start_desk)
            desk.wait_for("the desk is on n1")
            cluster.enter(start_n2)
            cluster.wait_for("n2 ready")
            for command, status, node in (
                (start_ann, "ann is online", "n2"),
                (kill_f1, "ann is unknown", "n2"),
                (restart_f1, "ann is online", "n2"),
                (kill_n2, "ann is online", "n1"),
            ):
                cluster.enter(command)
                desk.wait_for_status(status)
                desk.wait_for_messages(node)
            cluster.enter(kill_ann)
            desk.wait_for_status("ann is offline")
        cluster.enter(stop + "wait $n1 && wait $f1 && echo stopped cleanly\n")
        cluster.expect("stopped cleanly")

    messages = re.findall(r"message (\d+) from", desk.output)
    assert list(map(int, messages)) == list(range(1, len(messages) + 1))
    assert "Traceback" not in cluster.output + desk.output
