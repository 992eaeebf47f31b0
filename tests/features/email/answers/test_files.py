"""Files of any ordinary type, from an agent's upload through a real mail server."""

import asyncio

import pytest
from tornado.httpclient import AsyncHTTPClient

from tests.features.email.answers.shop import inbox, open_shop
from tests.features.file_store.faults import changed_object, outage
from tests.support.accounts import data_of, error_of
from tests.support.processes import PATIENCE_S
from zmqchat.config.sections.limits import DEFAULT_FILE_BYTES, DEFAULT_MAIL_FILE_BYTES
from zmqchat.outbound.mail.mailer import Mailer

pytestmark = pytest.mark.long


async def call(shop, name, path, body=None, mime="application/octet-stream"):
    person = shop.here[name]
    return await AsyncHTTPClient().fetch(
        f"{shop.here.url}/api/files/{path}",
        method="POST" if body else "GET",
        body=body,
        headers={**person.headers, "X-XSRF-Token": person.xsrf, "Content-Type": mime},
        raise_error=False,
        request_timeout=PATIENCE_S,
    )


async def test_the_largest_file_leaves_with_a_type(tmp_path, mail_servers):
    content = b"II*\0".ljust(DEFAULT_MAIL_FILE_BYTES)
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question()
        file = data_of(await call(shop, "anna", f"{shop.customer}?name=scan.tif", content))
        await shop.answer("", file=file["id"])
        await shop.await_states("sent")
        (mail,) = await inbox(shop.ann)
        (part,) = mail.iter_attachments()
        assert (part.get_filename(), part.get_content_type()) == ("scan.tif", "image/tiff")
        assert len(part.get_content()) == len(content)


async def test_only_agents_upload_other_types_and_large_files(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers) as shop:
        chat = shop.here["ann"].user
        drawing = f"{chat}?name=logo.svg", b"<svg/>", "image/svg+xml"
        assert error_of(await call(shop, "ann", *drawing))[1] == "file_type"
        large = await call(shop, "ann", chat, b"a" * (DEFAULT_FILE_BYTES + 1))
        assert error_of(large)[1] == "file_too_large"
        assert b"it is a program" in (await call(shop, "anna", "anna?name=a.exe", b"MZ\0")).body
        script = "anna?name=a.sh", b"#!/bin/sh"
        assert b"it is a program" in (await call(shop, "anna", *script, "application/x-sh")).body
        assert data_of(await call(shop, "anna", *script))["name"] == "a.sh.txt"  # as in 0.4

        file = data_of(await call(shop, "anna", *drawing))
        headers = (await call(shop, "ann", f"{chat}/{file['id']}")).headers
        assert headers["Content-Type"] == "application/octet-stream"
        assert headers["X-Content-Type-Options"] == "nosniff"
        assert headers["Content-Disposition"].startswith('attachment; filename="logo.svg";')


async def test_a_letter_never_leaves_without_its_moved_file(
    tmp_path, mail_servers, garage, monkeypatch
):
    moved, read = asyncio.Event(), Mailer.read_attachments

    async def read_once_moved(*arguments):
        await moved.wait()
        return await read(*arguments)

    monkeypatch.setattr(Mailer, "read_attachments", read_once_moved)
    async with open_shop(tmp_path, mail_servers, {"files": garage.config.files}) as shop:
        await shop.question()
        await shop.answer(file=await shop.upload("bill.pdf", b"%PDF-1.4"))
        await garage.move(shop.here.database)
        with changed_object(garage):
            with outage(garage):
                moved.set()
                await shop.await_states("queued file_unavailable")
            await shop.await_states("failed file_lost")
        await shop.call("delivery", {"again": True})
        await shop.await_states("sent")
        (mail,) = await inbox(shop.ann)
        assert [one.get_content() for one in mail.iter_attachments()] == [b"%PDF-1.4"]
