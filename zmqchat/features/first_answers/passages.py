"""Splits published articles into the passages that a customer can get."""

import dataclasses
from collections.abc import Iterator, Sequence

from zmqchat.features.assist import prompts
from zmqchat.features.assist.context import redact
from zmqchat.features.help_centre.addresses import article_path
from zmqchat.features.help_centre.centres import HelpCentre
from zmqchat.features.replies import article_text
from zmqchat.features.replies.article_text import Block
from zmqchat.features.replies.records import Reply, digest
from zmqchat.protocol import formatted_text

MAX_PASSAGE_BYTES = 2000  # a longer one is offered by its link; bytes are fair to all scripts
_PREVIEW_TOKENS = 250  # what the model reads of a longer one


@dataclasses.dataclass(frozen=True)
class Passage:
    """An article without headings, or one section of an article."""

    key: str  # the same in every language
    title: str  # of the article
    url: str
    language: str
    message: str  # the formatted text to send
    for_model: str = ""  # one redacted line of plain text


@dataclasses.dataclass
class SitePassages:
    """The passages of one snapshot of a help centre. An article is split when it is first read."""

    centre: HelpCentre
    origin: str  # the chat's public address
    max_message_bytes: int
    _cache: dict[tuple[str, str], list[Passage]] = dataclasses.field(
        default_factory=dict, compare=False
    )

    def read(self, article: Reply, languages: Sequence[str]) -> list[Passage]:
        """Blocking."""
        if not article.texts:
            return []
        language = self.centre.best_language(article.texts, *languages)
        if (article.key, language) not in self._cache:
            self._cache[article.key, language] = list(self._split(article, language))
        return self._cache[article.key, language]

    def _split(self, article: Reply, language: str) -> Iterator[Passage]:
        title = article.title(language)
        url = self.origin + article_path(self.centre.site.name, language, article)
        link = _write_link(title, url)
        for index, rows in enumerate(_split_sections(article.texts[language])):
            text = article_text.to_message(rows, self.origin).strip("\n").rstrip()
            if not any(map(_is_content, rows)) or _has_gaps(text):
                continue
            message = f"{link}\n\n{text}"
            line = " ".join(redact(f"{title}: {formatted_text.to_text(text)}").split())
            if (
                len(text.encode()) > MAX_PASSAGE_BYTES
                or len(message.encode()) > self.max_message_bytes
            ):
                message, line = link, prompts.shorten(line, _PREVIEW_TOKENS)
            yield Passage(digest(f"{article.key} {index}"), title, url, language, message, line)


def _split_sections(text: str) -> list[list[Block]]:
    """A heading that is directly followed by another one stays with it."""
    sections: list[list[Block]] = [[]]
    has_content = False
    for row in article_text.read_rows(text):
        if row.kind == "heading" and has_content:
            sections.append([])
            has_content = False
        sections[-1].append(row)
        has_content = has_content or _is_content(row)
    return sections


def _is_content(row: Block) -> bool:
    return row.kind == "picture" or (row.kind == "text" and bool(row.text.strip()))


def _has_gaps(text: str) -> bool:
    """Whether an agent would have to fill something in. Only an import can publish such a text."""
    outside_code = article_text.hide_code(text)
    return article_text.replace_variable_parts(outside_code, "") != outside_code


def _write_link(title: str, url: str) -> str:
    """A title with brackets, markers or an address cannot be the label of a link."""
    link = f"[{title}]({url})"
    is_intact = formatted_text.parse(link)[0].spans == [formatted_text.Span(title, url=url)]
    return link if is_intact else f"{title}\n{url}"
