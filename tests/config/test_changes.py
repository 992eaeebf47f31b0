"""Reading nodes.yaml again must not hold up a node's status."""

import asyncio
import os

from tests.support.processes import PATIENCE_S
from zmqchat import config
from zmqchat.config.changes import WatchedFile

NODES = "nodes: [{name: n1, http: '127.0.0.1:0'}]\n"


async def test_a_stuck_read_gives_the_last_state_and_is_shared(tmp_path):
    (file := tmp_path / "nodes.yaml").write_text(NODES)
    watched = WatchedFile(file, config.load(file))
    file.unlink()
    os.mkfifo(file)  # blocks a reader until it is written
    for _ in range(3):
        assert await watched.get_state(0) == (["n1"], [], False)
    reading = asyncio.ensure_future(watched.get_state(PATIENCE_S))
    await asyncio.to_thread(file.write_text, f"{NODES}cluster: other")
    assert (await reading).changed_sections == ["cluster"]
