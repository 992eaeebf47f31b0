"""What is folded in a contact's new thread: repeated signatures and pictures, but no output."""

import pytest

from tests.features.email.intake.shop import TOM
from tests.features.email.intake.threads import open_threads, put
from tests.features.email.reading.mails import GIF, file, mail, multipart, part
from zmqchat.features.email.reading.parsing import parse_mail


@pytest.mark.long
async def test_they_fold_in_another_thread_of_the_same_contact(tmp_path, db):
    banner = file(GIF + bytes(17_000), "image/gif")
    async with open_threads(tmp_path, database=db.url) as shop:

        async def read_folded(subject, **headers):
            content = multipart("related", part(f"{subject}?\n\nRegards\nAnn\nLee Ltd"), banner)
            customer = await put(shop, subject, content=content, **headers)
            [stored] = await shop.mails(customer)
            assert ("Lee Ltd" in (await shop.texts(customer))[-1]) != stored["hasFolded"]
            return stored["hasFolded"], stored["foldedSeqs"]

        assert await read_folded("Tent") == (False, [])
        assert await read_folded("Stove") == (True, [1])
        assert await read_folded("Poles", From=TOM) == (False, [])


async def test_output_is_folded_only_in_a_reply(tmp_path):
    text = "It stops here\n\n> app@1.0.0 build\n> vite build"
    async with open_threads(tmp_path) as shop:
        for subject in ("Build", "Deployment"):  # the second is compared with the first
            customer = await put(shop, subject, content=part(f"{subject}?\n{text} {subject}"))
            assert (await shop.texts(customer))[-1].endswith(f"{text} {subject}")
    reply = parse_mail(mail(text, Subject="Re: Build"))
    assert (reply.kind, reply.text) == ("reply", "It stops here")
