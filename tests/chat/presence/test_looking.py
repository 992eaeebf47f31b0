"""Other nodes learn at once whether an agent is looking at the desk."""

import pytest

from tests.chat.two_nodes import two_nodes
from tests.support.client import eventually
from zmqchat.errors import Refused
from zmqchat.protocol.client_events import Looking
from zmqchat.store.notifications import looking


async def test_agent_is_looking_while_any_of_their_pages_is(tmp_path):
    async def wait_for(*agents):
        await eventually(lambda: there.store.read(looking.list_agents, 0), set(agents))
        await here.finish_jobs()

    async with two_nodes(tmp_path) as (here, there, _):
        task = here.looking.recheck
        task._min_s = 0
        here.repeat(task)
        laptop, phone, ben = [await here.enter(name, agent=True) for name in ("ann", "ann", "ben")]
        for client in (laptop, ben):
            here.on_event(client.session, Looking(looking=True))
        await wait_for("ann", "ben")

        written_at = task.last_success_began
        here.on_event(phone.session, Looking(looking=True))
        laptop.leave()
        await here.finish_jobs()
        assert task.last_success_began == written_at

        here.on_event(phone.session, Looking(looking=False))
        await wait_for("ben")
        ben.leave()
        await wait_for()
        with pytest.raises(Refused):
            here.on_event((await here.enter("u1")).session, Looking(looking=True))
