"""The delivery and the person of an open mail are read without repeating a statement."""

from tests.features.email.answers.shop import open_shop
from zmqchat.features.persons import api
from zmqchat.store.db.transactions import open_database
from zmqchat.store.db.visibility import UNRESTRICTED
from zmqchat.web.api import delivery


async def test_no_statement_is_repeated(tmp_path, mail_servers, db):
    async with open_shop(tmp_path, mail_servers, {"database": db.url}) as shop:
        await shop.question()
        with open_database(db.url) as transactions:
            database, asked = transactions.database, []
            database.query_hooks.append(lambda event: asked.append((event.sql, *event.params)))

            overview = delivery._collect_overview(database, shop.services.outbound, shop.customer)
            assert overview.channel.threads
            assert len(set(asked)) == len(asked)

            asked.clear()
            assert api.read_if_complete(database, shop.customer, UNRESTRICTED).contact
            assert len(set(asked)) == len(asked)
