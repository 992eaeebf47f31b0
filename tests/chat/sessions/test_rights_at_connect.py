"""A new session has the rights in the database, even if its node has missed their change."""

from tests.chat.sessions.team_shop import open_shop, receive
from zmqchat.protocol.client_events import Key
from zmqchat.store.accounts import teams


async def test_agent_who_changed_teams_gets_only_the_new_teams_messages(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.first.store.write(teams.set_member, "sales", "seller", member=False)
        await shop.first.store.write(teams.set_member, "support", "seller")
        agent = await shop.agent("seller")
        await shop.customer("u1", "sales")
        await shop.customer("u2", "support")
        assert [one["conversation"] for one in await receive(agent, Key.MESSAGE)] == ["u2"]
