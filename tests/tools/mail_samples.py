"""Measures how well the parser reads a folder of sample e-mails with known answers.

    python -m tests.tools.mail_samples FOLDER

FOLDER/expected.json maps each file to its ``kind``, and optionally to ``new`` (the text that must
be visible), ``signature``, ``also_right`` (other correct results) and ``original_text`` (of a
forward). A .txt or .html file is a body, which gets headers with the subject "Re:" or "Fwd:".
The exit code is 1 if text is hidden, automatic mail is missed, or too few replies are clean.
"""

import argparse
import collections
import json
import re
import sys
from email.message import EmailMessage
from pathlib import Path
from typing import Any

from zmqchat.features.email.reading.mail import Mail, MailKind
from zmqchat.features.email.reading.parsing import parse_mail

MIN_CLEAN_SHARE = 0.9
HIDDEN, MISSED = "text hidden", "taken for a person's"
CLEAN = ("exact", "signature kept")
GOOD = (*CLEAN, "visible", "set aside")


def read_sample(path: Path, kind: str) -> bytes:
    if path.suffix == ".eml":
        return path.read_bytes()
    mail = EmailMessage()
    mail["From"], mail["To"] = "anna@home.example", "help@shop.example"
    mail["Subject"] = "Fwd: Sample" if kind == "forward" else "Re: Sample"
    subtype = "html" if path.suffix == ".html" else "plain"
    mail.set_content(path.read_text(encoding="utf-8"), subtype=subtype)
    return mail.as_bytes()


def count_words(text: str) -> collections.Counter[str]:
    """Count words and emoji; white space, rules and quote marks do not matter."""
    return collections.Counter(re.findall(r"[^\W_]+|[\U0001f000-\U0001faff]", text))


def judge(mail: Mail, expected: dict[str, Any]) -> str:
    if MailKind(expected["kind"]).is_automatic:
        return "set aside" if mail.kind.is_automatic else MISSED
    words, new = count_words(mail.text), expected.get("new", "")
    needed = count_words(new) + count_words(expected.get("original_text", ""))
    if needed - words or mail.kind.is_automatic:
        return HIDDEN
    if expected["kind"] != "reply":
        return "visible"
    answers = [count_words(answer) for answer in (new, *expected.get("also_right", []))]
    if words in answers:
        return "exact"
    signature = count_words(expected.get("signature", ""))
    is_clean = any(answer <= words <= answer + signature for answer in answers)
    return "signature kept" if is_clean else "quote kept"


def measure(folder: Path) -> bool:
    """Print the misses and the totals, and return whether the goals are met."""
    samples = json.loads((folder / "expected.json").read_text(encoding="utf-8"))
    totals: dict[str, collections.Counter[str]] = collections.defaultdict(collections.Counter)
    for name, expected in samples.items():
        verdict = judge(parse_mail(read_sample(folder / name, expected["kind"])), expected)
        totals[expected["kind"]][verdict] += 1
        if verdict not in GOOD:
            print(f"{name}: {verdict}")
    for kind, counts in sorted(totals.items()):
        print(f"{kind}: " + ", ".join(f"{n} {verdict}" for verdict, n in counts.most_common()))
    replies = totals["reply"]
    clean = sum(replies[verdict] for verdict in CLEAN)
    print(f"{clean} of {replies.total()} replies show no quoted history")
    has_loss = any(counts[HIDDEN] or counts[MISSED] for counts in totals.values())
    return not has_loss and clean >= MIN_CLEAN_SHARE * replies.total()


if __name__ == "__main__":
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("folder", type=Path)
    folder = parser.parse_args().folder
    if not (folder / "expected.json").is_file():
        parser.error(f"{folder} has no expected.json")
    sys.exit(0 if measure(folder) else 1)
