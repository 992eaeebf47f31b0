"""Prints the global types of the pages' scripts, for scripts/javascript."""

from zmqchat.i18n.catalogues import read_catalogue
from zmqchat.web.assets.bundle import PAGE_CATALOGUES

if __name__ == "__main__":
    keys = (repr(key) for name in PAGE_CATALOGUES for key in read_catalogue("en", name))
    print(f"type CatalogueKey = {' | '.join(keys)};")
    print('type ApiSchemas = import("./openapi.js").components["schemas"];')
    print('type ApiPaths = import("./openapi.js").paths;')
