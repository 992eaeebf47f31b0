"""Fills a new cluster with the shop, through nodes.yaml, commands and the REST API."""

import asyncio
import base64
import email.policy
import secrets
import time
from collections.abc import Awaitable, Callable
from datetime import datetime
from email.message import EmailMessage
from email.utils import formatdate, make_msgid
from pathlib import Path
from typing import Any

import jwt
from aiohttp import ClientSession, CookieJar, web

from zmqchat.client import Bridge, BridgeUser
from zmqchat.demo.shop import content
from zmqchat.demo.shop.api import ShopApi
from zmqchat.demo.shop.archive import write_archive
from zmqchat.demo.shop.content import ADMIN, DOMAIN, FILES, MAILBOX, SITE, load
from zmqchat.demo.shop.own_chat import own_chat_routes
from zmqchat.demo.shop.stories import open_stories
from zmqchat.demo.shop.website import MESSENGER_PATH, ORDERS_PATH, make_routes
from zmqchat.errors import StartError

_MESSENGER = "app"
_TOKEN_LIFETIME_S = 240
_CONFIRMATION_TIMEOUT_S = 60


class Shop:
    """Call `configure` before the nodes start, then `prepare`, and `fill` once they are ready."""

    def __init__(self, *, chat: str, website: str, smtp: str) -> None:
        self.password = secrets.token_urlsafe(16)  # the admin's
        self._chat = chat
        self._website = website
        self._smtp = smtp
        self._messenger_token = f"zc_{secrets.token_hex(24)}"
        self._site_secret = ""

    def routes(self) -> list[web.RouteDef]:
        return make_routes(self._chat) + own_chat_routes(self._chat, SITE, self.site_token)

    def site_token(self, claims: dict[str, Any]) -> str:
        expiry = int(time.time()) + _TOKEN_LIFETIME_S
        return jwt.encode(
            {**claims, "iss": SITE, "exp": expiry}, jwt.Key.load(self._site_secret, "HS256")
        )

    def configure(self, folder: Path) -> dict[str, Any]:
        """Write the messenger's secrets beside nodes.yaml, and return the keys for that file."""
        secret = base64.b64encode(secrets.token_bytes(32)).decode()
        file = folder / "messenger.secrets"
        file.touch(0o600)
        file.write_text(f"token: {self._messenger_token}\nsecret: whsec_{secret}\n")
        messenger = {
            "id": _MESSENGER,
            "kind": "api",
            "name": "Alder app",
            "secrets_file": file.name,
            "options": {"url": self._website + MESSENGER_PATH, "edits": "true"},
        }
        return {"mail": {"internal": True}, "orders": {"internal": True}, "messengers": [messenger]}

    async def prepare(self, folder: Path, command: Callable[..., Awaitable[object]]) -> None:
        """Create the admin, and import the past. ``command`` runs zmqchat with its arguments."""
        name = load("setup")["agents"][ADMIN]["name"]
        options = ("--role", "admin", "--display-name", name, "--password-stdin")
        await command("user", "add", ADMIN, *options, stdin=self.password)
        write_archive(folder / "archive", datetime.now().astimezone())
        await command("import", "archive", str(folder / "archive"))

    async def fill(self, confirmation: Awaitable[str]) -> None:
        """``confirmation`` is the token that is e-mailed to the admin's address."""
        async with ClientSession(cookie_jar=CookieJar(unsafe=True)) as session:
            api = ShopApi(session, self._chat)
            await api.sign_in(ADMIN, self.password)
            await self._save_settings(api)
            await self._add_team(api)
            await self._verify_chat_addresses(api)
            await _add_replies(api)
            await _post_mails(api)
            await _confirm_address(api, confirmation)
            await api.post("sign-out")
        await self._post_to_messenger()

    async def _save_settings(self, api: ShopApi) -> None:
        logo = await api.upload("pictures", (FILES / "logo.png").read_bytes())
        addresses = {
            f"site/{SITE}": {"origins": [self._website], "look.logo": logo["url"]},
            f"mailbox/{MAILBOX}": {"smtp_server": self._smtp},
        }
        for card, changes in load("setup")["settings"].items():
            await api.post(f"settings/{card}", changes=changes | addresses.get(card, {}))
        self._site_secret = (await api.post(f"settings/site/{SITE}/secret"))["secret"]
        await api.post("settings/orders/-", changes={"url": self._website + ORDERS_PATH})
        await api.post("settings/orders/-/secret")
        await api.load_widget(SITE, self._website)
        await api.post("setup/finish")

    async def _add_team(self, api: ShopApi) -> None:
        address = f"{ADMIN}@{DOMAIN}"
        await api.post("profile", isPublic=True, email=address, currentPassword=self.password)
        await api.post("team/accounts/super_admin", displayName=load("setup")["owner"])
        for user, agent in load("setup")["agents"].items():
            if user != ADMIN:
                await api.post(f"team/accounts/{user}", disabled=False)
            for team in agent["teams"]:
                await api.post(f"teams/{team}/members", user=user, member=True)

    async def _verify_chat_addresses(self, api: ShopApi) -> None:
        """An imported address is unverified until a site token confirms it."""
        for story in open_stories():
            if not story.subject:
                claims = content.claims_of(story.name)
                await api.post(f"customers/{SITE}:{claims['sub']}", token=self.site_token(claims))

    async def _post_to_messenger(self) -> None:
        async with Bridge.connect([self._chat], _MESSENGER, self._messenger_token) as bridge:
            for number, message in enumerate(load("inbox")["messenger"]):
                name, handle = message["name"], message["handle"]
                user = BridgeUser(handle, name=name, handle=handle, email=content.address_of(name))
                await bridge.send(user, str(number), message["text"])


async def _confirm_address(api: ShopApi, confirmation: Awaitable[str]) -> None:
    try:
        async with asyncio.timeout(_CONFIRMATION_TIMEOUT_S):
            token = await confirmation
    except TimeoutError:
        raise StartError("cannot fill the demo's shop: the admin got no e-mail") from None
    await api.post("profile/email/confirm", token=token)


async def _add_replies(api: ShopApi) -> None:
    for reply in load("replies")["replies"]:
        await api.post("replies", **reply)
    for title, articles in load("replies")["articles"].items():
        *_, section = await api.post("replies/sections", titles={"en": title})
        for article in articles:
            titles = {"en": article["name"]}
            await api.post("replies", public=True, section=section["key"], titles=titles, **article)


async def _post_mails(api: ShopApi) -> None:
    token = (await api.post(f"mailboxes/{MAILBOX}/token"))["token"]
    headers = {"Authorization": f"Bearer {token}", "Content-Type": "message/rfc822"}
    for mail in load("inbox")["mails"]:
        await api.upload(f"mailboxes/{MAILBOX}/mail", _compose_mail(**mail), headers)


def _compose_mail(headers: dict[str, str], text: str, file: str = "") -> bytes:
    mail = EmailMessage(email.policy.SMTP)
    common = {
        "To": f"{MAILBOX}@{DOMAIN}",
        "Date": formatdate(),
        "Message-ID": make_msgid(domain="post.example"),
    }
    for name, value in (headers | common).items():
        mail[name] = value
    mail.set_content(text)
    if file:
        mail.add_attachment((FILES / file).read_text(encoding="utf-8"), filename=file)
    return bytes(mail)
