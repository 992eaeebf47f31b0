"""Each session has its own queue of resume requests."""

import pytest

from tests.chat.two_nodes import two_nodes
from tests.support.client import DESK
from zmqchat.chat.messages import resume
from zmqchat.errors import Refused
from zmqchat.protocol.client_events import Key, Resume


async def test_queue_fills_and_empties_twice_whatever_another_session_does(tmp_path, monkeypatch):
    monkeypatch.setattr(resume, "MAX_QUEUED", 2)
    async with two_nodes(tmp_path) as (here, _, _):
        desk = await here.enter(DESK)
        for turn in (1, 2):
            other = await here.enter(DESK)
            for name in ("u1", "u2"):
                for client in (desk, other):
                    here.resumes.request(client.session, Resume(name, 0))
            with pytest.raises(Refused, match="pending"):
                here.resumes.request(desk.session, Resume("u3", 0))
            other.leave()
            responses = await desk.wait_for(Key.RESUME, 2 * turn)
            assert [one["conversation"] for one in responses] == ["u1", "u2"] * turn
