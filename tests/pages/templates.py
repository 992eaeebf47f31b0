"""The HTML pages, rendered with placeholder values."""

import re

from tornado.template import Loader

from zmqchat.web.assets.bundle import PAGES_DIR as PAGES
from zmqchat.web.assets.localization import Localizer

_texts = "".join(path.read_text(encoding="utf-8") for path in PAGES.rglob("*.html"))
_names = re.findall(r"\{\{ (\w+) \}\}", _texts)
_values = {**dict.fromkeys(_names, "any"), "localizer": Localizer([], [], "en", {}), "sites": []}
_loader = Loader(str(PAGES))

HTML = {
    path.stem: _loader.load(f"{path.stem}/{path.name}").generate(**_values).decode()
    for path in sorted(PAGES.glob("*/*.html"))
}
