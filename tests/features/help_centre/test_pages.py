"""The help centre as a crawler sees it, and its REST operations."""

import contextlib
import html
import re
from urllib.parse import quote
from xml.etree import ElementTree as ET

import pytest

from tests.features.help_centre.shop import fill, publish
from tests.support.accounts import ask, data_of, error_of
from tests.support.model import model_ready
from tests.web.one_node import GENEROUS, one_node
from zmqchat.config import Appearance, Auth, Limits, Site
from zmqchat.features.help_centre import search
from zmqchat.features.replies import queries, sections
from zmqchat.features.replies.records import SectionChange
from zmqchat.web.limits import rates

MARKUP = '"></title><script>x</script>{{ 1 }}'
SITES = [Site("shop", look=Appearance(name=MARKUP)), Site("trade", language="de")]


class Reader:
    """An anonymous client of one node."""

    def __init__(self, node):
        self.node, self.url, self.write = node, node.record.url, node.services.store.write

    async def page(self, path, status=200, **headers):
        response = await ask(self.url + path, Accept="text/html", **headers)
        assert response.code == status, path
        if response.headers["Content-Type"].startswith("text/html"):
            assert "no-transform" in response.headers["Cache-Control"]  # or a CDN hides addresses
        return response.headers["Location"] if status == 302 else response.body.decode()

    async def slugs(self, query):
        return [one["slug"] for one in data_of(await ask(f"{self.url}/api/articles?{query}"))]

    async def crawl(self, *paths):
        pages, pending = {}, set(paths)
        while pending:
            path = pending.pop()
            pages[path] = await self.page(path)
            pending |= set(re.findall('href="(/help[^"]*)', pages[path])) - pages.keys()
        return pages


@contextlib.asynccontextmanager
async def shop(folder, sites=SITES, limits=GENEROUS, **settings):
    auth = Auth(mode="accounts", sites=sites)
    async with one_node(folder, auth=auth, limits=limits, **settings) as node:
        await node.services.store.write(fill)
        yield Reader(node)


def canonical(page):
    return re.search('rel="canonical" href="(.*?)"', page)[1]


def alternates(page):
    return dict(re.findall('hreflang="(.*?)" href="(.*?)"', page))


async def test_without_a_site_it_exists_only_while_an_article_is_public(tmp_path):
    paths = ["/help/-/en", "/help/-/en/hours", "/help/-/sitemap.xml", "/robots.txt"]
    paths += ["/help/-/en/sections/-", "/api/articles/hours"]
    async with one_node(tmp_path, limits=GENEROUS) as node:
        here = Reader(node)
        await here.write(queries.save, "Hours", {"en": "9 to 5"})
        for public in (False, True, False):
            await here.write(queries.save, "Hours", None, replaces="Hours", public=public)
            for path in paths:
                await here.page(path, 200 if public else 404)
            await here.page("/help", 302 if public else 404)
            assert await here.slugs("q=hours") == ["hours"] * public
        assert error_of(await ask(here.url + "/help")) == (404, "not_found")


async def test_private_replies_and_articles_of_other_sites_appear_nowhere(tmp_path):
    async with shop(tmp_path) as here:
        await here.write(sections.save, SectionChange(titles={"en": "Secret"}))
        details = {"sites": ["trade"], "section": "secret", "slug": "prices"}
        await here.write(publish, "Secret prices", {"en": "Secret yarn", "fr": "Secret"}, **details)
        pages = await here.crawl("/help/shop/en?q=yarn", "/help/shop/sitemap.xml")
        assert not re.search("(?i)secret|prices|discount|/fr", "".join(pages.values()))
        for slug in ("prices", "discount", "sections/secret"):
            assert "Secret" not in await here.page(f"/help/shop/en/{slug}", 404)
            await here.page(f"/help?site=shop&article={slug}", 404)
            await here.page(f"/api/articles/{slug}?site=shop", 404)
        for site in ("shop", "", "unknown"):
            assert await here.slugs(f"site={site}&q=yarn") == ["returns"]
            assert await here.slugs(f"site={site}") == ["delivery-times", "returns", "付款"]
        assert await here.slugs("site=trade&q=secret") == ["prices"]
        assert await here.page("/help?article=prices&lang=fr", 302) == "/help/trade/fr/prices"


async def test_sitemap_has_the_canonical_pages_and_alternates_are_mutual(tmp_path):
    async with shop(tmp_path) as here:
        robots = await here.page("/robots.txt", Host="other.example")
        assert f"Sitemap: {here.url}/help/shop/sitemap.xml\n" in robots
        root = ET.fromstring(await here.page("/help/shop/sitemap.xml"))
        assert root.tag == "{http://www.sitemaps.org/schemas/sitemap/0.9}urlset"
        assert re.fullmatch(r"\d{4}-\d\d-\d\d", root.findtext("*/{*}lastmod"))
        listed = [one.text for one in root.findall("*/{*}loc")]
        pages = {here.url + path: one for path, one in (await here.crawl("/help/shop/en")).items()}
        assert sorted(listed) == sorted(set(map(canonical, pages.values())))
        assert all(url.isascii() and canonical(pages[url]) == url for url in listed)
        for url, page in pages.items():
            for other in (links := alternates(page)).values():
                assert url in links.values()
                assert other in listed
                assert alternates(pages[other]) == links
        links = alternates(pages[f"{here.url}/help/shop/de/returns"])
        assert [*links] == ["ar", "de", "en", "x-default"]
        assert "noindex" in await here.page("/help/shop/en?q=yarn")


async def test_addresses_survive_changes_and_choose_a_language(tmp_path):
    async with shop(tmp_path) as here:
        for path, target in {
            "/help?lang=de-AT": "/help/shop/de",
            "/help/trade/": "/help/trade/de",
            "/help/-/de/returns": "/help/shop/de/returns",
            "/help/-/sitemap.xml": "/help/shop/sitemap.xml",
            "/help/shop/fr?q=a%20b": "/help/shop/en?q=a%20b",
        }.items():
            assert await here.page(path, 302) == target
        assert await here.page("/help", 302, **{"Accept-Language": "fr,ar"}) == "/help/shop/ar"
        article = data_of(await ask(f"{here.url}/api/articles/returns?site=shop&lang=fr,de-CH"))
        assert (article["title"], article["url"]) == ("Rückgabe", "/help/shop/de/returns")
        assert article["blocks"][0]["text"] == "Innerhalb von 30 Tagen."
        await here.write(publish, "Swaps", {"en": "New"}, replaces="Returns", titles={}, section="")
        assert "Swaps" in await here.page(await here.page(article["url"], 302))
        await here.page("/help/unknown/en", 404)


async def test_text_stays_text(tmp_path):
    async with shop(tmp_path) as here:
        *_, section = await here.write(sections.save, SectionChange(titles={"en": MARKUP}))
        text = f"{MARKUP}\n## {MARKUP}\n[a](javascript:x)\n![a](https://other.example/a.png)"
        await here.write(publish, MARKUP, {"en": text, "tlh": text}, section=section.key)
        for page in (await here.crawl(f"/help/shop/en?q={quote(MARKUP)}")).values():
            assert html.escape(MARKUP) in page
            assert not re.search('<script|<img|href="javascript', page)


async def test_search_by_words(tmp_path):
    async with shop(tmp_path) as here:
        for query, expected in {
            "where is my parcel?": ["delivery-times"],
            "retruns": ["returns"],
            "ruckgabe": ["returns"],
            "信用卡": ["付款"],
            "elephant": [],
            "?\0": [],
        }.items():
            assert await here.slugs(f"q={quote(query)}") == expected
            await here.page(f"/help/shop/en?q={quote(query)}")
        pasted = "a" * 501
        assert "at most 500 characters" in await here.page(f"/api/articles?q={pasted}", 400)
        assert f"#ask={pasted}" in await here.page(f"/help/shop/en?q={pasted}")
        for path in ("/help/shop/en", "/api/articles"):
            await here.page(f"{path}?q=%ff", 400)


async def test_a_search_counts_as_several_requests(tmp_path, monkeypatch):
    monkeypatch.setattr(rates, "MAX_DELAY_S", 0)
    async with shop(tmp_path, limits=Limits(requests_per_address_per_s=1)) as here:
        monkeypatch.setattr(here.node.services.limiter.requests._context, "now", lambda: 0)
        for status in (200, 429):
            await here.page("/help/shop/en?q=yarn", status)
            await here.page("/api/articles?q=yarn", status)


@pytest.mark.long
async def test_search_by_meaning_falls_back_to_words(tmp_path, with_model, monkeypatch):
    query = "site=shop&q=" + quote("Quel est le délai de livraison ?")
    async with shop(tmp_path, suggestions=with_model) as here:
        await here.write(publish, "Délai de livraison", {"fr": "Un jour."}, sites=["trade"])
        await model_ready(here.node)
        await here.node.services.component(search.Suggester).refresh()
        assert await here.slugs(query) == ["delivery-times"]
        monkeypatch.setattr(search, "MODEL_TIMEOUT_S", 0)
        assert await here.slugs(query) == []
        assert await here.slugs("q=yarn") == ["returns"]


async def test_former_addresses_lead_to_the_article_while_it_is_public(tmp_path):
    async with shop(tmp_path) as here:
        for slug in ("refunds", "returns", "back"):
            moved = await here.write(queries.save, "Returns", None, slug=slug)
        assert moved.former_slugs == ["refunds", "returns"]
        assert (await here.write(publish, "Refunds", {"en": "x"})).slug == "refunds-2"
        for path in ("/help/shop/de/returns", "/help?article=refunds&lang=de"):
            assert await here.page(path, 302) == "/help/shop/de/back"
        assert data_of(await ask(f"{here.url}/api/articles/returns"))["slug"] == "back"
        await here.write(queries.save, "Refunds", None, slug="refunds")
        await here.page("/help/shop/en/refunds")
        await here.write(queries.save, "Returns", None, public=False)
        await here.page("/help/shop/en/returns", 404)
