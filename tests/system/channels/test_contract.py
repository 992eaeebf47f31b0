"""One contract for all channels: each message is stored once, and each answer gets a true state."""

from contextlib import ExitStack

import pytest

from tests.support.cluster_processes import ClusterProcesses
from tests.support.mail_servers.shop import shop_settings
from tests.support.messengers.mocks import MOCKS, merge_settings
from tests.system.channels.contract import ContractRun
from tests.system.channels.outsides import MailSide, MessengerSide
from tests.tools.faults.databases import ServerDatabase, SqliteFile

pytestmark = [pytest.mark.cluster, pytest.mark.timeout(1800)]

KINDS = ["email", *MOCKS]


@pytest.fixture
def check_contract(mail_servers, tmp_path):
    def open_side(stack, kind):
        if kind == "email":
            return MailSide(mail_servers)
        return MessengerSide(stack.enter_context(MOCKS[kind]()), tmp_path)

    async def check(kinds, messages, database=None):
        with ExitStack() as stack:
            database = stack.enter_context(database or SqliteFile(tmp_path, small_disk=False))
            sides = [open_side(stack, kind) for kind in kinds]
            settings = shop_settings(None) | merge_settings(side.settings for side in sides)
            with ClusterProcesses(tmp_path, database=database.url, **settings) as cluster:
                run = ContractRun(cluster, database, sides, messages)
                await run.run()
        print(dict(run.figures))  # noqa: T201 - shown with -s
        assert run.figures["stored once"] >= messages * len(kinds)
        assert run.figures["failed"]

    return check


async def test_all_channels_together(check_contract):
    await check_contract(KINDS, 100)


@pytest.mark.large
@pytest.mark.parametrize("kind", KINDS)
async def test_each_channel(check_contract, kind):
    await check_contract([kind], 1000)


@pytest.mark.large
@pytest.mark.parametrize("kinds", [["email"], list(MOCKS)], ids=["email", "messengers"])
async def test_on_a_database_server(check_contract, tmp_path, server_type, kinds):
    await check_contract(kinds, 1000, ServerDatabase(tmp_path, server_type))
