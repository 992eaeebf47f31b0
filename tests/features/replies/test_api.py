"""Replies, articles and sections through the REST API."""

from tornado.httpclient import AsyncHTTPClient

from tests.features.replies.samples import picture_of_size
from tests.support.accounts import data_of, error_of
from tests.web.teams import call, request, two_teams
from zmqchat.features.replies import rules
from zmqchat.features.replies.csv_file import MAX_CSV_BYTES
from zmqchat.store.db import audit_log

REPLIES, SECTIONS = "/api/replies", "/api/replies/sections"


async def upload(here, who, path, body):
    headers = here[who].headers | {"Content-Type": "application/octet-stream"}
    return await AsyncHTTPClient().fetch(
        here.url + path, method="POST", body=body, headers=headers, raise_error=False
    )


async def test_a_program_can_edit_a_reply_and_send_it_back(tmp_path):
    async with two_teams(tmp_path) as here:
        read = await call(here, "lea", REPLIES, {"name": "a", "texts": {"en": "1"}, "public": True})
        for texts in ({"en": "2"}, {"zh": "3"}):
            changed = await call(here, "lea", REPLIES, read | {"texts": texts, "insteadOf": "a"})
            assert (changed["texts"], changed["key"], changed["slug"]) == (texts, read["key"], "a")
        for more in ({}, {"insteadOf": "b", "texts": {"en": "4"}}):
            copy = await call(here, "lea", REPLIES, read | {"name": "b"} | more)
            assert (copy["slug"], copy["key"] == read["key"]) == ("a-2", False)
        await call(here, "lea", REPLIES, read | {"texts": {"en": ""}})
        assert await call(here, "lea", REPLIES) == [copy]


async def test_a_request_without_texts_deletes_nothing(tmp_path):
    async with two_teams(tmp_path) as here:
        await call(here, "lea", REPLIES, {"name": "a", "texts": {"zh": "好", "de_CH": " Grüezi "}})
        renamed = await call(here, "lea", REPLIES, {"name": "b", "insteadOf": "a"})
        assert renamed["texts"] == {"zh": "好", "de-ch": "Grüezi"}
        for body in (
            {"name": "b"},
            {"name": "b", "en": "Hey"},
            {"name": "b", "texts": {"en": "taken"}},
            {"name": "d", "texts": {"no tag!": "x"}},
        ):
            assert error_of(await request(here, "lea", REPLIES, body)) == (400, "bad_argument")
        assert await call(here, "lea", REPLIES) == [renamed]


async def test_a_repeat_with_a_key_neither_conflicts_nor_undoes_a_later_change(tmp_path):
    async with two_teams(tmp_path) as here:
        add = {"name": "a", "texts": {"en": " 1 "}, "forKey": "f" * 32, "ifVersion": 0}
        added = await call(here, "lea", REPLIES, add)
        assert await call(here, "lea", REPLIES, add) == added
        rename = add | {"name": "b", "insteadOf": "a", "ifVersion": added["version"]}
        renamed = await call(here, "sam", REPLIES, rename)
        assert await call(here, "sam", REPLIES, rename) == renamed
        assert error_of(await request(here, "lea", REPLIES, add)) == (409, "setting_conflict")
        delete = add | {"name": "b", "texts": {}, "ifVersion": renamed["version"]}
        await call(here, "lea", REPLIES, delete)
        assert error_of(await request(here, "lea", REPLIES, add))[1] == "client_id_reused"
        namesake = await call(here, "sam", REPLIES, {"name": "b", "texts": {"en": "2"}})
        await call(here, "lea", REPLIES, delete)
        assert await call(here, "lea", REPLIES) == [namesake]


async def test_the_life_cycle_of_an_article(tmp_path):
    async with two_teams(tmp_path) as here:

        async def error(who, **fields):
            return error_of(await request(here, who, REPLIES, {"name": "a"} | fields))[1]

        texts = {"de": "30 Tage", "en": "30 days"}
        draft = await call(
            here, "sam", REPLIES, {"name": "a", "texts": texts, "titles": {"DE": "Rückgabe?"}}
        )
        assert (draft["public"], draft["slug"]) == (False, "")
        assert await error("sam", public=True) == "forbidden"
        await call(here, "lea", SECTIONS, {"titles": {"en": "Orders"}})
        listed = await call(here, "lea", SECTIONS, {"titles": {"en": "Orders"}, "position": 0})
        assert [section["key"] for section in listed] == ["orders-2", "orders"]
        article = await call(
            here, "lea", REPLIES, {"name": "a", "public": True, "section": "orders"}
        )
        assert (article["texts"], article["slug"]) == (texts, "ruckgabe")
        assert article["updated"] == draft["updated"]

        edit = {"texts": {"en": "x"}}
        for change in (edit, {"name": "b"}, {"public": False}, {"texts": {}}):
            assert await error("sam", insteadOf="a", **change) == "forbidden"
        assert await error("lea", public=False, ifVersion=draft["version"]) == "setting_conflict"
        for change in (
            {"texts": {"en": "Hi {{ First name|there }}"}},
            {"texts": {"en": "Until {?when}"}},
            {"texts": {"en": f"![](/api/pictures/{'0' * 32})"}},
            {"titles": {"en": "x" * (rules.MAX_TITLE_CHARS + 1)}},
            {"questions": ["x"] * (rules.MAX_QUESTIONS + 1)},
            {"section": "unknown"},
            {"sites": ["unknown"]},
        ):
            assert await error("lea", insteadOf="a", **change) == "bad_argument", change
        with_code = texts | {"en": "Call `/v1/{name}{?page}`."}
        edit = {"name": "a", "insteadOf": "a", "texts": with_code}
        assert (await call(here, "lea", REPLIES, edit))["public"]
        longest = "😀" * rules.MAX_TEXT_CHARS
        assert await error("lea", insteadOf="a", texts={"en": longest + "x"}) == "message_too_large"

        rename = {"name": "b", "insteadOf": "a", "texts": texts | {"en": longest}}
        renamed = await call(here, "root", REPLIES, rename)
        for field in ("key", "slug", "public", "section", "titles"):
            assert renamed[field] == article[field]
        assert renamed["updated"]["de"] == draft["updated"]["de"] < renamed["updated"]["en"]
        await call(here, "lea", SECTIONS, {"key": "orders", "delete": True})
        assert [one["section"] for one in await call(here, "sam", REPLIES)] == [""]
        await call(here, "lea", REPLIES, {"name": "b", "texts": {}})
        assert await call(here, "sam", REPLIES) == []
        entries = await here.node.services.store.read(audit_log.read)
        assert [(one.action, one.actor) for one in entries if one.detail == "ruckgabe"] == [
            ("article_deleted", "lea"),
            ("article_changed", "lea"),
            ("article_changed", "root"),
            ("article_changed", "lea"),
            ("article_published", "lea"),
        ]


async def test_uploads(tmp_path):
    async with two_teams(tmp_path) as here:
        path = f"{REPLIES}/import?language=de"
        file = ("title,text\n" + "".join(f"{n},{'x' * 10_000}\n" for n in range(30))).encode()
        assert error_of(await upload(here, "sam", path, b"x"))[1] == "forbidden"
        too_large = await upload(here, "lea", path, bytes(MAX_CSV_BYTES + 1))
        assert error_of(too_large)[1] == "file_too_large"
        planned = data_of(await upload(here, "lea", f"{path}&dryRun=1", file))
        assert await call(here, "sam", REPLIES) == []
        assert data_of(await upload(here, "lea", path, file)) == planned
        assert [list(one["texts"]) for one in await call(here, "sam", REPLIES)] == [["de"]] * 30

        picture = picture_of_size(rules.MAX_PICTURE_BYTES - 1000)
        url = data_of(await upload(here, "sam", f"{REPLIES}/pictures", picture))["url"]
        await call(here, "sam", REPLIES, {"name": "map", "texts": {"en": f"![Map]({url})"}})
        assert (await AsyncHTTPClient().fetch(here.url + url)).body == picture
