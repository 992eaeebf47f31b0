"""What this feature adds to a node."""

from collections.abc import Iterator

from zmqchat.features.help_centre import api
from zmqchat.features.help_centre.centres import HelpCentres
from zmqchat.features.help_centre.pages import PAGES, HelpRenderer
from zmqchat.features.help_centre.search import ArticleSearch
from zmqchat.features.record import Feature
from zmqchat.features.replies.library import Library
from zmqchat.web.rest.services import Services


def _components(services: Services) -> Iterator[object]:
    yield HelpCentres(services.component(Library))
    yield ArticleSearch(services)
    yield HelpRenderer()


FEATURE = Feature(routes={"Help articles": [api]}, pages=PAGES, components=_components)
