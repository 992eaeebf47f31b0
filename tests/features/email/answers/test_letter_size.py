"""A letter is one mail, however many messages it has."""

import pytest

from tests.features.email.answers.shop import inbox, open_shop
from zmqchat.errors import Refused
from zmqchat.features.email.answers import letter_size
from zmqchat.outbound.channels import transport
from zmqchat.protocol.client_events import File
from zmqchat.store.outbound import channel_answers
from zmqchat.store.outbound.event_queue import MAX_AGE_MS

PDF = b"%PDF-1.4\n"


async def send(shop, name, file_count=0, **fields):
    files = [await shop.upload(f"{name}{number}.pdf", PDF) for number in range(file_count)]
    body = {"clientId": name, "conversation": shop.customer, "msg": name, "files": files}
    await shop.call("/api/letters", body | fields)
    await shop.call(f"/api/messages/scheduled/{name}", {"act": "deliver"})


async def count_files(account, mail_count):
    return [len(list(one.iter_attachments())) for one in await inbox(account, mail_count)]


def test_a_refusal_states_the_limit():
    file = File("a", "a.pdf", "application/pdf", 1)
    parts = ["Look", "Forwarded", *[file] * 200]
    letter_size.check(parts)
    with pytest.raises(Refused, match="files: expected at most 200"):
        letter_size.check([*parts, file])


@pytest.mark.long
async def test_letters_that_have_waited_leave_whole(tmp_path, mail_servers, monkeypatch):
    monkeypatch.setattr(transport, "MAX_GATHER_MS", 0)
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question()
        with monkeypatch.context() as outage:
            outage.setattr(transport.ChannelTransport, "paused", True)
            await send(shop, "a", 10)
            await send(shop, "b", 10)
            await send(shop, "c", 1)
        assert await count_files(shop.ann, 3) == [10, 10, 1]


@pytest.mark.long
@pytest.mark.parametrize("seqs", [None, list(range(2, 24))])
async def test_a_letter_expires_and_is_retried_whole(tmp_path, mail_servers, monkeypatch, seqs):
    monkeypatch.setattr(channel_answers, "MAX_STRANDED", 5)
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question()
        with monkeypatch.context() as outage:
            outage.setattr(transport.ChannelTransport, "paused", True)
            await send(shop, "a", 21)
            later_ms = shop.services.clock.now_ms() + 2 * MAX_AGE_MS
            stranded = await shop.store.read(channel_answers.list_stranded, later_ms, [])
            (rows,) = stranded.values()
            assert len(rows) == 22
            await shop.store.write(channel_answers.give_up, shop.customer, rows, None)
        await shop.call("delivery", {"again": True, "seqs": seqs})
        assert await count_files(shop.ann, 1) == [21]


@pytest.mark.long
async def test_a_forward_takes_all_files_of_the_largest_mail(tmp_path, mail_servers):
    count = letter_size.MAX_FILES - 2  # the mail and its text are parts too
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question(files={f"{n}.pdf": PDF + b"%d" % n for n in range(count)})
        mill = mail_servers.account("mill")
        (mail,) = await shop.call("mails")
        await send(shop, "a", 2, forward=mail["id"], to=mill.address)
        assert await count_files(mill, 1) == [letter_size.MAX_FILES]
