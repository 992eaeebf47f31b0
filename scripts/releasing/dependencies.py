"""Lists the direct and indirect dependencies with their licences, from the installed packages."""

import platform
from importlib.metadata import Distribution, PackageNotFoundError, distribution

from click import ClickException
from packaging.requirements import Requirement

EXTRAS = ("mysql", "s3", "suggest")  # the others are for development
# These packages name their licence only in a file.
UNDECLARED_LICENCES = {"IMAPClient": "BSD-3-Clause", "peewee": "MIT"}
HEADER = """\
# Dependencies of {project.name} {project.version}

The tested versions for Python {python} on {system}, with the licences that they declare.
Libraries inside their wheels, such as libzmq and OpenSSL, have separate licences.

| Package | Version | Licence | Only with the extra |
|---|---|---|---|
"""


def describe_dependencies(project: Distribution) -> str:
    """Return a Markdown page with one row per package."""
    required = _collect(project, "")
    optional = {extra: _collect(project, extra) - required for extra in EXTRAS}
    page = HEADER.format(
        project=project, python=platform.python_version(), system=platform.system()
    )
    for name in sorted(required.union(*optional.values()), key=str.lower):
        package = distribution(name)
        extras = ", ".join(extra for extra in EXTRAS if name in optional[extra])
        page += f"| {name} | {package.version} | {_find_licence(package)} | {extras} |\n"
    return page


def _collect(project: Distribution, extra: str) -> set[str]:
    """Return the names of all packages that pip installs for an extra."""
    found: dict[Requirement, str] = {}
    pending = _read_requirements(project, {extra})
    while pending:
        requirement = pending.pop()
        try:
            package = distribution(requirement.name)
        except PackageNotFoundError:
            raise ClickException(f"{requirement.name} is missing: install it in .venv") from None
        found[requirement] = package.name
        pending |= _read_requirements(package, {"", *requirement.extras}) - found.keys()
    return set(found.values())


def _read_requirements(package: Distribution, extras: set[str]) -> set[Requirement]:
    return {
        requirement
        for requirement in map(Requirement, package.requires or ())
        for extra in extras
        if not requirement.marker or requirement.marker.evaluate({"extra": extra})
    }


def _find_licence(package: Distribution) -> str:
    """Use the most precise field. The old field `License` may hold a whole licence text."""
    metadata = package.metadata
    classifiers = metadata.get_all("Classifier", [])
    candidates = (
        *metadata.get_all("License-Expression", []),
        *metadata.get_all("License", []),
        ", ".join(text.split(" :: ")[-1] for text in classifiers if text.startswith("License")),
        UNDECLARED_LICENCES.get(package.name, ""),
    )
    for licence in candidates:
        if licence not in ("", "UNKNOWN") and "\n" not in licence:
            return str(licence)
    raise ClickException(
        f"{package.name} declares no licence: look it up, and add it to UNDECLARED_LICENCES"
    )
