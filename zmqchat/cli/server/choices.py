"""The operator's choices for a setup, and the nodes.yaml that results from them."""

import re
from typing import NamedTuple

import click
import msgspec
import yaml

from zmqchat.cli.server.layout import ServerLayout
from zmqchat.config.key_specs import section_keys
from zmqchat.config.sections.acme import LETS_ENCRYPT, Acme
from zmqchat.config.values import find_errors, format_value
from zmqchat.errors import ConfigError, StartError


def parse_domain(text: str) -> str:
    """Return a domain in ASCII. It may be written as an address copied from a browser."""
    import idna

    name = re.sub(r"^https?://", "", text.strip().lower()).removesuffix("/")
    try:
        domain = idna.encode(name, uts46=True).decode().removesuffix(".")
    except UnicodeError:
        domain = ""
    if not re.search(r"\.[a-z][a-z0-9-]+$", domain):
        raise click.BadParameter(
            "expected a name such as chat.example.com (no IP address, port or path),"
            f" got {format_value(text)}"
        )
    return domain


class SetupChoices(NamedTuple):
    """The keys of nodes.yaml that a setup decides."""

    url: str | None
    acme: Acme

    @classmethod
    def read(cls, layout: ServerLayout) -> SetupChoices | None:
        """Return the choices of an earlier setup, if there was one."""
        if not layout.config.exists():
            return None
        config = layout.load_config()
        if config.join.enabled and not config.acme.enabled:
            raise StartError(f"{layout.config} is a cluster's; run zmqchat server join instead")
        if not config.acme.enabled:
            raise StartError(
                f"{layout.config} is from a manual installation, without acme; nothing was changed."
                '\nTo convert it, see "Switch to the automatic setup"'
                " in docs/operators/manual-install.md"
            )
        acme = Acme(enabled=True, email=config.acme.email, directory=config.acme.directory)
        return cls(config.url, acme)

    @classmethod
    def from_options(
        cls, layout: ServerLayout, domain: str, email: str | None, directory: str | None
    ) -> SetupChoices:
        """Validate the options. An omitted one has the value of the earlier setup."""
        earlier = cls.read(layout)
        acme = earlier.acme if earlier else Acme(enabled=True)
        options = [("--email", "email", email), ("--acme-directory", "directory", directory)]
        for option, key, value in options:
            if value is not None:
                if errors := list(find_errors(value, section_keys(Acme)[key], option)):
                    raise ConfigError("\n".join(errors))
                acme = msgspec.structs.replace(acme, **{key: value})
        return cls(f"https://{domain}", acme)

    def describe_terms(self) -> str:
        if self.acme.directory == LETS_ENCRYPT:
            return "Let's Encrypt: https://letsencrypt.org/repository/"
        return f"the certificate authority at {self.acme.directory}"

    def format_keys(self) -> str:
        values = {key: getattr(self.acme, key) for key in ("enabled", "email", "directory")}
        acme = {key: value for key, value in values.items() if value is not None}
        return yaml.safe_dump({"url": self.url, "acme": acme}, sort_keys=False)

    def as_yaml(self, layout: ServerLayout) -> str:
        return (
            "# `zmqchat config default` prints every key with its meaning. After a change, run:\n"
            "#   zmqchat config check && systemctl restart zmqchat@n1\n"
            f"{self.format_keys()}"
            f"database: {layout.database_url}\n"
            "nodes:\n"
            '  - {name: n1, http: "*:443"}\n'
        )
