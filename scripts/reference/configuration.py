"""Writes docs/reference/configuration.md from `zmqchat.config.schema`."""

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any, Literal, get_args, get_origin

from zmqchat.config import formats
from zmqchat.config.formats import ValueFormat
from zmqchat.config.key_specs import EDITABLE, KeySpec, section_keys
from zmqchat.config.schema import Config

FILE = Path(__file__).parents[2] / "docs/reference/configuration.md"

EXAMPLE = """\
nodes:
  - {name: n1, http: "127.0.0.1:8001", url: "https://chat1.example.com"}
  - {name: n2, http: "127.0.0.1:8002", url: "https://chat2.example.com"}
trusted_proxies: ["127.0.0.1"]
database: sqlite:////var/lib/zmqchat/zmqchat.db
support:
  hours: {time_zone: Europe/Berlin, weekdays: "9:00-17:00", closed: [2026-12-25]}
auth:
  sites:
    - name: shop
      origins: ["https://shop.example.com"]
      look: {colour: green, name: Garden shop}
"""

HEADER = f"""\
<!-- Written by scripts/generate from zmqchat/config/schema.py. -->
# Configuration

One file, `nodes.yaml`, configures all nodes of a cluster. Only `nodes` is required:

```yaml
{EXAMPLE}```

| Command | |
|---|---|
| `zmqchat init` | writes a file to start with |
| `zmqchat config check` | lists every error; `--skip-secrets` reads no secret or key files |
| `zmqchat config show` | prints the effective configuration |
| `zmqchat config default` | prints this reference as YAML |

Nodes read the file when they start: restart them after a change. Environment variables can override
every key, see [variables.md](variables.md). Keys with an empty default
are not set.

Admins can also set the keys marked *browser*, without a restart. A value in the file wins unless it
equals the default; see [settings.md](../owners/settings.md).
"""

VALUES_HEADER = """\
## Values

The last column shows other spellings that are accepted. Spaces around a value are ignored,
and so is the case of options such as `info`.

| Value | Expected | Also accepted |
|---|---|---|
"""

VALUES_FOOTER = """
## Quotes and warnings

A value is read by the type of its key, so `no`, `007` and `1.10` need no quotes as a text. Quote a
value that begins with `#`, `*`, `[` or `{`, or that contains ` #` or `: `, such as `"#2f6b3a"`.
Numbers are decimal: `030` is 30, and `1:30` and `0x1E` are errors.
Save the file as UTF-8, or as UTF-16 with a byte-order mark.

These values are valid, but probably not what you mean. Nodes log a warning with the line when they
start, and `zmqchat config check` and `zmqchat doctor` list it.

| Written | Read as | Write |
|---|---|---|
| `mon: 9:00-5:00` | until the next morning; the API refuses it | `9:00-17:00` or `09:00-05:00` |
| `colour: #2f6b3a` | no value, and a comment | `"#2f6b3a"` |
| `name: Shop #1` | `Shop`, and a comment | `"Shop #1"` |
| `name: Shop ＃ old`, or `#` after a full-width space | one text | a plain space and `#` |

These keys get a warning if they have no effect:

| Key | Needs |
|---|---|
| `forwarders` | `mesh.topology: forwarder` |
| the keys of `join` and of `acme` | `enabled: true` in that section |
| `files.store_region`, `files.store_internal`, `files.move_after_days` | `files.store` |
| `outgoing_proxy.send_host_names`, `outgoing_proxy.backups` | `outgoing_proxy.url` |
| `auth.identity: required` | `auth.mode: accounts` |
| `auth.require_second_factor`, `auth.passkey_domain` | `auth.mode: accounts` |
"""


# Kinds of values that several keys have: the name, and other spellings with the stored one.
VALUES: dict[ValueFormat, tuple[str, dict[str, str]]] = {
    formats.SHIFTS: (
        "hours",
        {
            "9-17": "9:00-17:00",
            "9am-5.30pm": "9:00-17:30",
            "9h-12h30; 14h-18h": "9:00-12:30, 14:00-18:00",
            "9 to 12 and 13 to 17": "9:00-12:00, 13:00-17:00",
        },
    ),
    formats.DAYS_OFF: (
        "days off",
        {
            "25.12.2026": "2026-12-25",
            "2026/1/6": "2026-01-06",
            "1.5.": "05-01",
            "12-24 to 12-26": "12-24..12-26",
        },
    ),
    formats.TIME_ZONE: (
        "time zone",
        {"europe/berlin": "Europe/Berlin", "America/New York": "America/New_York"},
    ),
    formats.COLOUR: ("colour", {"2F6B3A": "#2f6b3a", "#2F6": "#22ff66", "Green": "#008000"}),
    formats.ORIGIN: (
        "origin",
        {
            "https://Shop.example:443/": "https://shop.example",
            "https://müller.example": "https://xn--mller-kva.example",
        },
    ),
    formats.SITE_ORIGIN: ("site origin", {}),
    formats.IDENTIFIER: ("label", {}),
    formats.NETWORK: ("network", {}),
    formats.FILE_TYPE: ("file type", {}),
}

# URLs and e-mail addresses, options, variables, paths of a URL, commands and paths of keys.
_CODE = re.compile(
    r"\S+://\S*[\w\]]|https?://|\S+@[\w.]+\w|--[a-z]+|ZMQCHAT_\w+|(?<!\S)/[a-z/]+|\[::\]|(?<= )\*"
    r"|\bzmqchat (?:model download|[a-z]+(?:-[a-z]+)*)"
    r"|(?<![\w./-])[a-z]+\.(?:(?:mode|topology) [a-z]+|[a-z_]+)(?![\w/-]|\.\w)"
)
_QUOTED = re.compile(r"(?<!\w)'`?([\w.]+)`?'(?!\w)")  # a value, as descriptions quote it
_PAGE = re.compile(r"docs/(\w+/([\w-]+\.md))")


def text() -> str:
    """Return the expected content of the file."""
    parts = {
        name: key for name, key in section_keys(Config).items() if (key.item_spec or key).is_section
    }
    others = {name: key for name, key in section_keys(Config).items() if name not in parts}
    links = " · ".join(f"[{name}](#{name})" for name in parts)
    seen: dict[Any, str] = {}
    sections = (
        f"## {name}\n\n{_description(key)}\n\n{_table(_rows(_section(key), seen, name))}"
        for name, key in parts.items()
    )
    rows = [_row(name, key) for name, key in others.items()]
    return "\n".join(
        [
            HEADER,
            f"{links} · [values](#values)\n",
            f"## Top-level keys\n\n{_table(rows)}",
            *sections,
            VALUES_HEADER
            + "".join(_value_row(value_format) for value_format in VALUES)
            + VALUES_FOOTER,
        ]
    )


def _section(key: KeySpec) -> Any:
    return (key.item_spec or key).value_type


def _table(rows: Iterator[str] | list[str]) -> str:
    return "| Key | Value | Default | Set in | Meaning |\n|---|---|---|---|---|\n" + "".join(rows)


def _rows(
    section: Any, seen: dict[Any, str], path: str, prefix: str = "", *, in_browser: bool = False
) -> Iterator[str]:
    """Yield a row per key of a section and of those in it, each kind of section once."""
    seen[section] = path
    for name, declared in section_keys(section).items():
        key = declared._replace(scope=EDITABLE) if in_browser else declared
        inner = _section(key)
        if not (key.item_spec or key).is_section:
            yield _row(prefix + name, key)
        elif inner in seen:
            kind = f"as `{seen[inner]}`"
            yield f"| `{prefix}{name}` | {kind} | | {_place(key)} | {_description(key)} |\n"
        else:
            kind = "section" if key.item_spec is None else "list of sections"
            yield f"| `{prefix}{name}` | {kind} | | | {_description(key)} |\n"
            mark = "" if key.item_spec is None else "[]"
            yield from _rows(
                inner,
                seen,
                f"{path}.{name}",
                f"{prefix}{name}{mark}.",
                in_browser=key.scope is EDITABLE,
            )


def _row(name: str, key: KeySpec) -> str:
    return (
        f"| `{name}` | {_expected(key)} | {_default(key)} | {_place(key)} | {_description(key)} |\n"
    )


def _place(key: KeySpec) -> str:
    return "file, browser" if key.scope is EDITABLE else "file"


def _expected(key: KeySpec) -> str:
    if key.item_spec is not None:
        return f"list: {_expected(key.item_spec)}"
    if key.value_format in VALUES:
        return f"[{VALUES[key.value_format][0]}](#values)"
    if get_origin(key.value_type) is Literal:
        return ", ".join(f"`{option}`" for option in get_args(key.value_type))
    return _markdown(key.expected)


def _default(key: KeySpec) -> str:
    if key.required:
        return "required"
    if key.default in (None, "", [], {}):
        return ""
    if key.item_spec is not None and key.item_spec.expected == f"one of {', '.join(key.default)}":
        return "all"
    values = key.default if isinstance(key.default, list) else [key.default]
    return ", ".join(f"`{one if isinstance(one, str) else json.dumps(one)}`" for one in values)


def _description(key: KeySpec) -> str:
    """Return the meaning of a key with code in backticks and links to other pages."""
    description = _QUOTED.sub(r"`\1`", _markdown(key.description.replace("``", "`")))
    for option in get_args(key.value_type) if get_origin(key.value_type) is Literal else ():
        if option != "all" and f"`{option}`" not in description:  # a bare "all" is plain English
            word = rf"(?<![\w`.]){option}(?![\w`])"
            description = re.sub(word, f"`{option}`", description, count=1)
    return description


def _markdown(prose: str) -> str:
    return _PAGE.sub(r"[\2](../\1)", _CODE.sub(r"`\g<0>`", prose))


def _value_row(value_format: ValueFormat) -> str:
    name, alternatives = VALUES[value_format]
    spellings = ", ".join(f"`{typed}` for `{stored}`" for typed, stored in alternatives.items())
    return f"| {name} | {_markdown(value_format.expected)} | {spellings} |\n"
