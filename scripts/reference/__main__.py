"""Generate the manual's reference pages and docs/openapi.json, and list the files that changed."""

import argparse
import asyncio
import os

from scripts.reference import commands, configuration, jobs, limits, metrics, openapi, rest


def main() -> None:
    argparse.ArgumentParser("scripts/generate", description=__doc__).parse_args()
    texts = {page.FILE: page.text() for page in (commands, configuration, limits, openapi, rest)}
    texts |= {page.FILE: asyncio.run(page.text()) for page in (jobs, metrics)}  # these run a node
    for file, text in texts.items():
        if not file.exists() or file.read_text() != text:
            file.write_text(text)
            print(f"wrote {os.path.relpath(file)}")


if __name__ == "__main__":
    main()
