"""The ``texts`` section of nodes.yaml, which overrides built-in texts."""

from __future__ import annotations

import difflib
import functools
from collections.abc import Iterator, Sequence
from typing import Annotated, Literal

import msgspec

from zmqchat.config.formats import IDENTIFIER
from zmqchat.i18n.catalogues import (
    DEFAULT_LANGUAGE,
    CustomPhrases,
    cleared_with_languages,
    find_language,
    languages,
    read_catalogue,
)
from zmqchat.i18n.language_files import PLACEHOLDER_OR_BRACE, Phrase, plural_forms

# Keys that a release has had. A file that replaces one of them must still load.
RETIRED_KEYS = frozenset(
    {
        "access.old_nodes",
        "allowance.row_left",
        "assign.hint",
        "assignment.queue",
        "assignment.title",
        "bell.open",
        "bell.open_first",
        "bulk.upgrade_skipped",
        "case.taken_over",
        "change.points_down",
        "change.points_up",
        "checklist.intro",
        "closing.automatic",
        "customer.account",
        "customer.first",
        "customer.last",
        "customer.messages",
        "customer.no_viewers",
        "customer.oldest",
        "customer.viewers",
        "data.masking_old_nodes",
        "desk.any_assignee",
        "desk.mentions",
        "desk.not_loaded",
        "desk.nothing_snoozed",
        "desk.while_closed",
        "desk.while_closed_start",
        "details.browser_os",
        "details.chat_language",
        "details.device",
        "details.email",
        "details.no_mail",
        "details.unverified",
        "details.verified",
        "devices.add_phone",
        "devices.public_address",
        "distribute.done",
        "distribute.no_agents",
        "distribute.none_waiting",
        "email.more",
        "email.on",
        "email.sender_hint",
        "email.sender_title",
        "email.server_title",
        "email.unanswered",
        "email.write_to_original",
        "factor.needs_extra",
        "first_password.save",
        "import.old_nodes",
        "labels.current",
        "labels.filter",
        "mailbox.old_nodes",
        "message.keys",
        "messenger.old_nodes",
        "metric.conversations_per_day",
        "metric.happy_per_day",
        "metric.prompt",
        "metric.prompt_per_day",
        "metric.wait",
        "metric.wait_per_day",
        "microsoft.enter_code",
        "microsoft.mail_apps",
        "microsoft.open",
        "microsoft.waiting",
        "now.answers",
        "now.conversations",
        "now.in_opening_hours",
        "now.longest",
        "now.longest_wait",
        "now.unassigned",
        "now.usual_wait",
        "now.wait",
        "now.wait_hint",
        "ops.channels",
        "ops.masking",
        "ops.outdated",
        "ops.receiver",
        "ops.visibility",
        "pages.desk",
        "pages.old_nodes",
        "pages.teams",
        "pages.upgrading",
        "pages.website",
        "palette.list_all",
        "people.overdue_hint",
        "person.linked",
        "person.old_nodes",
        "rating.skip",
        "read_log.old_nodes",
        "refused.reply_languages",
        "replies.first_name_hint",
        "replies.hint",
        "replies.name",
        "replies.saved",
        "roles.organise",
        "route.add_copies",
        "route.another_copy",
        "route.answer_there",
        "route.change_copies",
        "route.copies",
        "route.copies_hint",
        "route.offered",
        "route.unanswered",
        "routing.back",
        "routing.edit_rules",
        "rules.languages_hint",
        "search.close",
        "search.hint",
        "search.more_notes",
        "set_aside.download",
        "set_aside.hint",
        "set_aside.no_subject",
        "shortcuts.close",
        "shortcuts.done",
        "shortcuts.escape",
        "shortcuts.help",
        "shortcuts.label",
        "shortcuts.off",
        "shortcuts.on",
        "shortcuts.search",
        "shortcuts.take",
        "sites.title",
        "table.agents_off",
        "table.answers",
        "table.by_day",
        "table.ratings",
        "table.topics_done",
        "table.topics_open",
        "team.email_hint",
        "texts.main_hint",
        "texts.messages",
        "texts.replies_hint",
        "topics.unrated",
        "trend.chart",
        "trend.p90",
        "trend.topics",
        "trend.unanswered",
        "typing.viewing",
        "verdict.better",
        "verdict.empty",
        "verdict.happier",
        "verdict.later",
        "verdict.less_happy",
        "verdict.mixed",
        "verdict.no_previous",
        "verdict.same",
        "verdict.sooner",
        "verdict.week_better",
        "verdict.week_mixed",
        "verdict.week_same",
        "verdict.week_worse",
        "verdict.worse",
        "website.agents",
        "website.more_languages",
        "welcome.later",
        "welcome.no_mail",
        "welcome.ready_locally",
    }
)


class CustomText(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Replaces one built-in text."""

    key: Annotated[
        str, IDENTIFIER, "A key of zmqchat/i18n/en.toml.", msgspec.Meta(examples=["composer.send"])
    ]
    text: Annotated[dict[str, str], "The new text. Other languages keep the built-in one."] = {}
    plural: Annotated[
        Literal["all", "zero", "one", "two", "few", "many", "other"],
        "The plural form to replace, in a text with {count}.",
    ] = "all"


def custom_phrases(texts: Sequence[CustomText]) -> CustomPhrases:
    custom: dict[str, dict[str, Phrase]] = {}
    for override in texts:
        if (catalogue := _catalogues_by_key().get(override.key)) is None:
            continue
        for tag, text in override.text.items():
            language = find_language(tag, catalogue) or DEFAULT_LANGUAGE
            # The team's pages have fewer languages: there, pt-br stands for pt.
            is_own_language = language == find_language(tag)
            if not is_own_language and language in override.text:
                continue
            phrases = custom.setdefault(tag if is_own_language else language, {})
            forms = plural_forms(
                phrases.get(override.key) or _built_in_phrase(language, override.key)
            )
            phrases[override.key] = (
                text if override.plural == "all" else forms | {override.plural: text}
            )
    return custom


def is_retired(key: str) -> bool:
    return key in RETIRED_KEYS and key not in _catalogues_by_key()


def find_text_errors(override: CustomText, path: str) -> Iterator[str]:
    if is_retired(override.key):
        return
    if (catalogue := _catalogues_by_key().get(override.key)) is None:
        similar = difflib.get_close_matches(override.key, _catalogues_by_key(), n=1)
        advice = f"did you mean {similar[0]}?" if similar else "see zmqchat/i18n/en.toml"
        yield f"{path}.key: there is no text {override.key}; {advice}"
        return
    original = plural_forms(_built_in_phrase(DEFAULT_LANGUAGE, override.key))["other"]
    allowed = set(PLACEHOLDER_OR_BRACE.findall(original))
    if override.plural != "all" and "{count}" not in allowed:
        yield f"{path}.plural: {override.key} has no plural forms"
    for language, text in override.text.items():
        if find_language(language, catalogue) is None:
            yield f"{path}.text: expected one of {', '.join(languages(catalogue))}, got {language}"
        if unknown := set(PLACEHOLDER_OR_BRACE.findall(text)) - allowed:
            expected = f"only {', '.join(sorted(allowed))}" if allowed else "no placeholder"
            yield f"{path}.text.{language}: expected {expected}, got {', '.join(sorted(unknown))}"


def _built_in_phrase(language: str, key: str) -> Phrase:
    return read_catalogue(language, _catalogues_by_key()[key])[key]


@cleared_with_languages
@functools.cache
def _catalogues_by_key() -> dict[str, str]:
    # In reverse order, so that "common" takes precedence if a key is in several catalogues.
    names = sorted(languages()[DEFAULT_LANGUAGE].catalogues, reverse=True)
    return {key: name for name in names for key in read_catalogue(DEFAULT_LANGUAGE, name)}
