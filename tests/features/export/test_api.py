"""Downloads of a conversation and of all data."""

import base64
import io
import json
import re
import zipfile
from unittest import mock

import pytest
from tornado.httpclient import AsyncHTTPClient
from tornado.simple_httpclient import HTTPStreamClosedError

from tests.support.accounts import data_of, error_of
from tests.web.teams import call, configure, request, start_conversation, two_teams
from zmqchat.errors import StoreUnavailable
from zmqchat.features.export import datasets, stream, transcripts
from zmqchat.store.accounts import accounts
from zmqchat.store.messages import files
from zmqchat.web.server.client_stream import ClientStream


async def test_transcript_has_internal_data_only_on_request(tmp_path):
    async with two_teams(tmp_path) as here:
        await configure(here, "read_log/-", enabled=True)
        await start_conversation(here, "ben", "support")
        base = f"/api/conversations/{here['ben'].user}"
        await call(here, "ben", f"{base}/messages/1", {"act": "edit", "msg": "good day"})
        await call(here, "sam", f"{base}/entries", {"msg": "a regular"})

        for extension in ("txt", "html", "json"):
            for internal in (False, True):
                query = f"format={extension}&internal={json.dumps(internal)}"
                response = await request(here, "audrey", f"{base}/transcript?{query}")
                assert response.headers["Cache-Control"] == "no-store, no-transform"
                body = response.body
                assert b"good day" in body
                assert b"order.txt" in body
                assert (b"hello" in body, b"a regular" in body) == (internal, internal)
        logged = (await call(here, "root", "/api/read-log"))[0]
        assert (logged["agent"], logged["detail"]) == ("audrey", "conversation-internal.json")

        for who, path, code in (
            ("ben", f"{base}/transcript", "forbidden"),
            ("anna", f"{base}/transcript", "not_found"),
            ("root", "/api/conversations/missing/transcript", "not_found"),
            ("sam", f"{base}/transcript?format=pdf", "bad_argument"),
            ("sam", f"{base}/transcript?zone=Europe", "bad_argument"),
        ):
            assert error_of(await request(here, who, path))[1] == code


async def test_transcript_is_the_same_in_small_pages(tmp_path, monkeypatch):
    async with two_teams(tmp_path) as here:
        await start_conversation(here, "ben", "support")
        base = f"/api/conversations/{here['ben'].user}"
        for text in ("second", "third"):
            seq = (await call(here, "ben", "/api/messages", {"msg": text}))["message"]["seq"]
            await call(here, "ben", f"{base}/messages/{seq}", {"act": "edit", "msg": "line\nline"})
            await call(here, "sam", f"{base}/entries", {"msg": f"after the {text}"})

        async def download(extension):
            path = f"{base}/transcript?format={extension}&internal=true"
            lines = (await request(here, "sam", path)).body.decode().splitlines()
            return [line for line in lines if line.strip() and "export" not in line.lower()]

        at_once = [await download(extension) for extension in ("txt", "html", "json")]
        monkeypatch.setattr(transcripts, "PAGE_MESSAGES", 1)
        assert [await download(extension) for extension in ("txt", "html", "json")] == at_once
        transcript = json.loads("".join(at_once[2]))
        assert [one["seq"] for one in transcript["messages"]] == list(range(1, seq + 1))
        earlier = transcript["earlierTexts"].values()
        assert [one["msg"] for (one,) in earlier] == ["second", "third"]


async def test_files_are_embedded_in_pieces_and_never_in_part(tmp_path, monkeypatch):
    contents = [b"<content> %d\n" % number * 50_000 for number in range(3)]
    monkeypatch.setattr(stream, "MAX_EMBEDDED_BYTES", 2 * len(contents[0]))
    async with two_teams(tmp_path) as here:
        name, headers = here["ben"].user, here["ben"].headers | {"Content-Type": "text/plain"}
        for content in contents:
            url = f"{here.url}/api/files/{name}?name=log.txt"
            upload = AsyncHTTPClient().fetch(url, method="POST", body=content, headers=headers)
            file = data_of(await upload)
            await call(here, "ben", "/api/messages", {"msg": "<content>", "file": file["id"]})
        path = f"/api/conversations/{name}/transcript?format=html"
        page = (await request(here, "root", path)).body
        assert re.findall(b'base64,([^"]*)', page) == [*map(base64.b64encode, contents[:2])]
        assert page.count(b"The file is not included") == 1

        read = files.read_chunk
        for second_chunk in (lambda *_: None, fail):  # erased meanwhile; unreadable
            monkeypatch.setattr(
                files, "read_chunk", lambda *at, other=second_chunk: (other if at[2] else read)(*at)
            )
            with pytest.raises(HTTPStreamClosedError):
                await request(here, "root", path)


async def test_archive(tmp_path, monkeypatch):
    paged = [one._replace(page_rows=2) for one in datasets.DATASETS]
    monkeypatch.setattr(datasets, "DATASETS", paged)
    async with two_teams(tmp_path) as here:

        async def download():
            with zipfile.ZipFile(
                io.BytesIO((await request(here, "root", "/api/export")).body)
            ) as archive:
                return {name: archive.read(name).decode() for name in archive.namelist()}

        file = await start_conversation(here, "ben", "support")
        people = await here.node.services.store.read(accounts.read)
        start = ClientStream.start_timer
        with mock.patch.object(
            ClientStream, "start_timer", autospec=True, side_effect=start
        ) as spy:
            members = await download()
        timers = [started.args[1] for started in spy.call_args_list]
        assert timers.count("answer_timeout_s") > sum(map(bool, members.values())), (
            "progress restarts the timeout"
        )
        assert members[f"files/{file}.txt"] == "order 42"
        assert json.loads(members["messages.jsonl"])["file"]["id"] == file
        assert json.loads(members["manifest.json"])["records"]["accounts"] == len(people)
        assert "sales" in members["settings.yaml"]
        assert '"action":"export_all","actor":"root"' in members["audit-log.jsonl"]
        hashed = next(person.password_hash for person in people if person.password_hash)
        assert hashed not in "".join(members.values())

        monkeypatch.setattr(files, "read_chunk", lambda *_: None)
        assert json.loads((await download())["manifest.json"])["incompleteFiles"] == [file]

        monkeypatch.setattr(files, "read_chunk", fail)
        with pytest.raises(HTTPStreamClosedError):
            await download()


def fail(*_):
    raise StoreUnavailable("connection lost")
