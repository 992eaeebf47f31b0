"""Gives every saved reply one row in each of its three tables, all under its current name.

A reply may be only in ``saved_reply``, or lack ``reply_details``. One that was renamed in only some
tables is matched to its other rows by its texts. One that was changed without its details becomes
private, since any agent could have made the change.
"""

import hashlib
import json
from typing import Any

Texts = dict[str, str]


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    """Write only the rows that differ, so that it can be repeated."""

    def run(sql: str, *values: object) -> list[Any]:
        return list(db.execute_sql(sql.replace("?", db.param), values).fetchall())

    with db.atomic():
        if db.for_update:  # running nodes change replies only with this lock
            run("SELECT id FROM setting WHERE `key` = 'serialized_lock' FOR UPDATE")
        plain = run("SELECT name, en, zh FROM saved_reply ORDER BY id")
        names = {name for name, _, _ in plain}
        translations = {
            n: json.loads(t) for n, t in run("SELECT name, texts FROM reply_translation")
        }
        rows = [json.loads(one) for (one,) in run("SELECT details FROM reply_details ORDER BY id")]
        details, keys = {one["name"]: one for one in rows}, {one["key"] for one in rows}
        for name, en, zh in plain:
            columns = {"en": en, "zh": zh}
            source = _match(name, columns, translations, names)
            stored = translations.pop(source, {})
            texts = {tag: text for tag, text in (stored | columns).items() if text}
            if (source, stored) != (name, texts):
                run("DELETE FROM reply_translation WHERE name = ?", source)
                run("INSERT INTO reply_translation (name, texts) VALUES (?, ?)", name, _dump(texts))
            digests = {tag: _digest(text) for tag, text in texts.items()}
            new = {"name": name, "texts": digests} | {tag: digests.get(tag, "") for tag in columns}
            source = _match(name, digests, {n: one["texts"] for n, one in details.items()}, names)
            if (old := details.pop(source, None)) is None:
                key = _digest(name)
                while key in keys:  # another reply had this name before
                    key = _digest(key)
                keys.add(key)
                insert = "INSERT INTO reply_details (`key`, details, uses) VALUES (?, ?, 0)"
                run(insert, key, _dump(new | {"key": key, "version": 0}))
            elif (old["name"], old["texts"]) != (name, digests):
                new = old | new | {"public": False, "version": old["version"] + 1}
                run("UPDATE reply_details SET details = ? WHERE `key` = ?", _dump(new), old["key"])
        for name in translations:  # their replies were deleted
            run("DELETE FROM reply_translation WHERE name = ?", name)
        for old in details.values():
            run("DELETE FROM reply_details WHERE `key` = ?", old["key"])


def _match(name: str, texts: Texts, rows: dict[str, Texts], names: set[str]) -> str:
    """Return the name of a reply's row: its own, or else that of an orphan with a common text."""
    orphans = (old for old in sorted(rows.keys() - names) if rows[old].items() & texts.items())
    return name if name in rows else next(orphans, name)


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:32]


def _dump(value: object) -> str:
    return json.dumps(value, ensure_ascii=False, separators=(",", ":"))
