"""Prints constraints that pin the users' dependencies to their lower bounds in setup.cfg."""

import configparser
import re
from pathlib import Path

ROOT = Path(__file__).parents[1]
USER_EXTRAS = ("mysql", "s3", "suggest")


def read_requirements() -> list[str]:
    setup = configparser.ConfigParser()
    setup.read(ROOT / "setup.cfg", encoding="utf-8")
    extras = [setup["options.extras_require"][name] for name in USER_EXTRAS]
    lists = [setup["options"]["install_requires"], *extras]
    return [line for text in lists for line in text.splitlines() if line]


def package_of(requirement: str) -> str:
    name = re.split(r"[^\w.-]", requirement)[0]
    return re.sub(r"[_.]", "-", name).lower()


def oldest_constraints() -> list[str]:
    return [
        f"{package_of(requirement)}=={bound[1]}"
        for requirement in read_requirements()
        if (bound := re.search(r">=([\w.]+)", requirement))
    ]


if __name__ == "__main__":
    print(*oldest_constraints(), sep="\n")
