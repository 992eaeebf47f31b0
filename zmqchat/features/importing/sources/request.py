"""Describes what to import."""

import re
from collections.abc import Collection
from typing import Annotated, Literal

import msgspec
from msgspec import Meta

from zmqchat.errors import ErrorCode, InvalidField, Refused

MAX_UPLOADS = 20
MAX_ADDRESSES = 50
MAX_NAME_CHARS = 255
MAX_TOKEN_CHARS = 1000

_Name = Annotated[str, Meta(max_length=MAX_NAME_CHARS)]


class ImportRequest(msgspec.Struct, frozen=True, rename="camel", forbid_unknown_fields=True):
    """A source with its options."""

    source: Literal["archive", "tutorial", "chatwoot", "intercom", "mbox"]
    dry_run: bool = False
    uploads: Annotated[list[_Name], Meta(max_length=MAX_UPLOADS)] = []
    url: _Name = ""
    token: Annotated[str, Meta(max_length=MAX_TOKEN_CHARS)] = ""
    account: Annotated[int, Meta(ge=1, lt=2**53)] | None = None
    region: Literal["us", "eu", "au"] = "us"
    table: _Name = "chat_msg"
    time_zone: _Name = "UTC"
    addresses: Annotated[list[_Name], Meta(max_length=MAX_ADDRESSES)] = []
    site: _Name = ""

    def without_secrets(self) -> ImportRequest:
        url = re.split("[?#]", self.url)[0]
        return msgspec.structs.replace(self, url=url, token="")


class SourceAccess(msgspec.Struct, frozen=True):
    """What a reader may reach on this machine and its network. It never comes from a browser."""

    paths: list[str] = []
    url: str = ""  # of the tutorial's database, or in place of Intercom's
    allow_internal: bool = False


_SOURCES_BY_OPTION = {
    "uploads": ("archive", "tutorial", "mbox"),
    "token": ("tutorial", "chatwoot", "intercom"),
    "account": ("chatwoot",),
    "region": ("intercom",),
    "table": ("tutorial",),
    "time_zone": ("tutorial",),
    "addresses": ("mbox",),
    "site": ("chatwoot", "intercom"),
}


def check_site(request: ImportRequest, sites: Collection[str]) -> None:
    """Raise `Refused` unless the request names no site, or one of ``sites``."""
    if request.site and request.site not in sites:
        known = (
            f"one of {', '.join(sites)}" if sites else "a site; add one under Settings > Channels"
        )
        problem = f"there is no site {request.site!r}; expected {known}"
        raise InvalidField("site", problem)


def check_request(request: ImportRequest, access: SourceAccess) -> None:
    """Raise `Refused` unless the request is complete. The readers check the values."""
    source = request.source
    if source != "chatwoot" and request.url:
        detail = f"url: only the command accepts it for the source {source}"
        raise Refused(ErrorCode.BAD_ARGUMENT, detail)
    defaults = ImportRequest(source)
    for field in msgspec.structs.fields(request):
        sources = _SOURCES_BY_OPTION.get(field.name, (source,))
        if source not in sources and getattr(request, field.name) != getattr(defaults, field.name):
            problem = f"expected only for the source {' or '.join(sources)}"
            raise InvalidField(field.encode_name, problem, reason="not_applicable")
    if source == "chatwoot" and not re.match(r"https?://[^\s@/]+(/|$)", request.url):
        problem = "expected an address such as https://chat.example.com, without a password"
        raise InvalidField("url", problem)
    if source in ("chatwoot", "intercom"):
        if not re.fullmatch("[!-~]+", request.token):
            raise InvalidField("token", "expected an access token, without spaces")
    elif source == "mbox":
        if not access.paths:
            raise InvalidField("uploads", "expected at least one file")
    elif not access.url and len(access.paths) != 1:
        raise InvalidField("uploads", "expected one file")
