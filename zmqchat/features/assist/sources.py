"""Chooses the saved replies and articles for a draft."""

from collections import Counter
from collections.abc import Sequence

from zmqchat.features.assist import prompts
from zmqchat.features.assist.context import redact
from zmqchat.features.assist.endpoint import ModelSession, estimate_tokens
from zmqchat.features.assist.translation import ignoring_bad_output, translate
from zmqchat.features.replies import words
from zmqchat.features.replies.article_text import split_at_placeholders, to_plain
from zmqchat.features.replies.library import Library, pick_language
from zmqchat.features.replies.records import Reply
from zmqchat.features.suggestions.question_text import essence, keywords
from zmqchat.features.suggestions.questions import MAX_MESSAGES
from zmqchat.features.suggestions.suggester import Suggester
from zmqchat.store.db.visibility import Viewer
from zmqchat.web.rest.services import Services

MAX_SOURCES = 6
_MIN_WORD_SCORE = 0.15  # lower than the desk's, since the model can ignore a source
_MIN_SOURCE_TOKENS = 40


async def find(
    services: Services, model: ModelSession, viewer: Viewer, site: str, texts: list[str]
) -> list[Reply]:
    """Return candidates, best first. If none fits, search again in the replies' main language."""
    replies, suggester = await services.component(Library).read(), services.component(Suggester)
    among = [one for one in replies if not (site and one.public and one.sites) or site in one.sites]
    asked = await model.compute(lambda: [one for one in texts[-MAX_MESSAGES:] if essence(one)])
    if not among or not asked:
        return []
    queries = [await model.compute(essence, asked[-1])]
    found = await suggester.rank(asked, among, viewer, near_matches=True, limit=MAX_SOURCES)
    if not found:
        ((language, _),) = Counter(tag for one in among for tag in one.texts).most_common(1)
        with ignoring_bad_output():
            queries.append(await translate(model, queries[0], language))
            found = await suggester.rank(queries[1:], among, viewer, limit=MAX_SOURCES)
    for query in queries:
        by_words = await model.compute(words.rank, among, keywords(query))
        found += [one for one, score in by_words if score >= _MIN_WORD_SCORE and one not in found]
    return found[:MAX_SOURCES]


def write(replies: Sequence[Reply], language: str, budget: int) -> list[str]:
    """Return the texts of the first replies that fit. Each leaves some room for the next."""
    texts = []
    for reply in replies:
        if budget < _MIN_SOURCE_TOKENS:
            break
        tag = pick_language(reply, language)
        *parts, last = split_at_placeholders(reply.texts[tag])[::2]
        body = to_plain("".join(part.removesuffix(" ") for part in parts) + last)
        share = budget if reply is replies[-1] else budget * 2 // 3
        text = redact(f"Source: {reply.title(tag)}\n{body}")
        texts.append(prompts.shorten(text, share - estimate_tokens("\n\n")) + "\n\n")
        budget -= estimate_tokens(texts[-1])
    return texts
