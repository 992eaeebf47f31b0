"""The desk and the chat change things only through `changes.send`, and declare each repeat."""

import re

from zmqchat.web.assets.bundle import PAGES_DIR, page_script

COMMENT = re.compile(r"/\*.*?\*/", re.DOTALL)
# Everything else that can send a POST. `api.request` and `api.get` throw if they are given a body.
OTHER_WAYS = re.compile(
    r"\b(?:sendOnce|sendRequest|sendFormRequest|requestOwnNode|requestOnce|requestPublic"
    r"|requestAnyNode|withCredentials|postFile|sendBeacon|XMLHttpRequest)\b"
    r'|"(?i:post|put|patch)"'
)
CHANGE = re.compile(
    r'changes\s*\.send\(\s*("[^"]+"|\w+)(?:(?!\.send\().)*?repeat: "([\w-]+)"', re.DOTALL
)

# The modules that implement requests, sign-in and uploads.
TRANSPORT = {
    "client/chat-api.js",
    "client/files.js",
    "client/polling.js",
    "client/refusal-detector.js",
    "client/rest.js",
    "net/account.js",
    "customer/this-browser.js",  # sets and reads the cookies of the node that served the page
    "net/api.js",
    "net/changes.js",
    "net/own-node.js",
    "shell/picture-upload.js",
    "shell/replies/csv-import.js",
    "shell/standby.js",
}

# Every change, by when the page repeats it; see net/changes.js.
CHANGES = {
    "until-done": {
        "/api/conversations/{user}/entries",
        "/api/drafts/{id}",
        "/api/drafts/{id}/discard",
        "/api/drafts/{id}/send",
        "/api/drafts/{id}/undo",
        "/api/messages",
        "/api/messages/scheduled/{clientId}",
        "/api/notices",
    },
    "safe": {
        "/api/conversations/{user}/case",
        "/api/conversations/{user}/delivery",
        "/api/conversations/{user}/duplicate",
        "/api/conversations/{user}/labels",
        "/api/conversations/{user}/mails/{mail}/redirect",
        "/api/conversations/{user}/messages/{seq}",
        "/api/conversations/{user}/not-spam",
        "/api/conversations/{user}/signed-in",
        "/api/conversations/{user}/spam",
        "/api/customers/{user}",
        "/api/customers/{user}/articles/helped",
        "/api/customers/{user}/articles/offer",
        "/api/customers/{user}/forget",
        "/api/customers/{user}/note",
        "/api/date/confirm",
        "/api/identity",
        "/api/labels",
        "/api/messages/scheduled/{clientId}",
        "/api/notifications/read",
        "/api/replies",
        "/api/replies/{id}/examples",
        "/api/reply-proposals",
        "/api/set-aside/seen",
        "/api/team",
        "/api/unanswered-questions",
    },
    "never": {
        "/api/assist/translation",
        "/api/conversations/{user}/assist/answer",
        "/api/conversations/{user}/assist/draft",
        "/api/conversations/{user}/assist/summary",
        "/api/conversations/{user}/assist/translation",
        "/api/conversations/{user}/channel",
        "/api/conversations/{user}/delivery",
        "/api/conversations/{user}/orders",
        "/api/conversations/{user}/person",
        "/api/conversations/{user}/suggestions",
        "/api/conversations/{user}/template",
        "/api/customers/{user}/erasure",
        "/api/me/alerts",
        "/api/me/device",
        "/api/notices/preview",
        "/api/push/subscribe",
        "/api/push/unsubscribe",
        "/api/replies/sections",
        "/api/restore/confirm",
        "/api/set-aside/{mail}/take",
        "/api/team",
    },
}


def read_modules():
    scripts = "".join(page_script(page, "").decode() for page in ("desk", "customer", "framed"))
    names = set(re.findall(r'^"([\w/-]+\.js)":async', scripts, re.MULTILINE))
    return {name: COMMENT.sub("", (PAGES_DIR / name).read_text("utf-8")) for name in names}


def test_no_component_has_another_way_to_change_something():
    assert {name for name, code in read_modules().items() if OTHER_WAYS.search(code)} == TRANSPORT


def test_every_change_is_listed_with_its_repeat():
    found = {}
    for name, code in read_modules().items():
        if name in TRANSPORT:
            continue
        changes = CHANGE.findall(code)
        assert len(changes) == len(re.findall(r"changes\s*\.send\(", code)), name
        for route, repeat in changes:
            found.setdefault(repeat, set()).add(route.strip('"'))
    assert found == CHANGES
