"""The operator's commands, with a real node and a mailbox."""

import pytest

from tests.support.client import eventually
from tests.support.cluster_processes import ClusterProcesses
from tests.support.mail_servers import text_of
from tests.support.mail_servers.shop import MailShop, shop_settings
from tests.system.operating import operate


async def await_health(shop, *states):
    await eventually(
        lambda: shop.call("/api/services"),
        lambda services: tuple(one["state"] for one in services) == states,
    )


@pytest.mark.cluster
@pytest.mark.long
async def test_status_doctor_and_a_restore(tmp_path, mail_servers):
    mailbox, ann = mail_servers.account("support"), mail_servers.account("ann")
    settings = shop_settings(mailbox) | {"mailboxes": [mailbox.settings(since="2020-01-01")]}
    with ClusterProcesses(tmp_path, **settings) as cluster:
        shop, backup = MailShop(lambda: cluster.urls), str(tmp_path / "backup")
        await shop.sign_in(f"sqlite:///{cluster.database}")
        ann.send(mailbox.address, "Where is my tent?")
        name = (await eventually(lambda: shop.call("/api/conversations")))[0]["conversation"]
        await await_health(shop, "working", "untested")
        assert "mailbox support (receiving): last success" in await operate(cluster, "doctor")
        setup = await shop.call("/api/setup")
        assert (setup["steps"]["triedChat"], setup["isNew"]) == (False, False)

        mail_servers.postfix.kill()
        await shop.answer(name, "It left today.")
        await operate(cluster, "backup", backup)
        mail_servers.postfix.start()
        (answer,) = ann.await_mails()
        ann.reply(answer, "With the pegs?")
        await eventually(lambda: shop.history(name), lambda history: len(history) == 3)
        cluster.stop(*cluster.nodes)
        await operate(cluster, "restore", "--yes", backup)
        cluster.start(*cluster.nodes)
        await await_health(shop, "paused", "paused")

        await shop.call("/api/restore/confirm", {})
        await eventually(lambda: shop.history(name), lambda history: len(history) == 3)
        await shop.answer(name, "With ten pegs.")
        await eventually(lambda: shop.states(name), {2: "unknown", 4: "sent"})
        assert sum("It left today." in text_of(mail) for mail in ann.await_mails(2)) == 1
