"""REST API for the settings of first answers: their status, the exam, and trials."""

import asyncio
import time
from typing import Annotated, Literal, override

import msgspec

from zmqchat.errors import InvalidField
from zmqchat.features.assist.endpoint import Charge
from zmqchat.features.assist.failures import FailureReason, ModelFailure
from zmqchat.features.first_answers import bot, recent_questions
from zmqchat.features.first_answers.choosing import Chooser, NoPassages, NotAsked
from zmqchat.features.first_answers.exam import Exam, ExamResult
from zmqchat.features.first_answers.limits import Obstacle
from zmqchat.features.first_answers.recent_questions import RecentQuestion
from zmqchat.features.help_centre.centres import HelpCentres, site_of_chat
from zmqchat.store.accounts.read_log import ReadKind
from zmqchat.store.jobs import restore_hold
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.cancelling import CancellingHandler
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation

TRIAL_TIMEOUT_S = 50.0  # below the minute after which proxies give up

_Name = Annotated[str, msgspec.Meta(max_length=64)]


class FirstAnswersStatus(msgspec.Struct, rename="camel"):
    """Why people answer instead of first answers, if they do."""

    exam: ExamResult
    has_passed: bool  # it stays true while the exam is repeated
    sites_with_articles: list[str]
    obstacle: Obstacle | Literal["restore_hold"] | None
    until: int | None
    answers_today: int


class TrialQuestion(msgspec.Struct, forbid_unknown_fields=True):
    """A customer's messages, with her site and language."""

    messages: Annotated[list[str], msgspec.Meta(max_length=recent_questions.MAX_MESSAGES)]
    site: _Name = ""
    language: _Name = ""


class TrialResult(msgspec.Struct, rename="camel"):
    """``message`` is the formatted answer, or null if the question would go to a person."""

    message: str | None = None
    has_articles: bool = True
    slower_than_s: float | None = None  # a chat's time limit, if the model has exceeded it


class FirstAnswersStatusHandler(ApiHandler):
    """What the settings show."""

    @override
    @operation(
        "/api/first-answers/status",
        Right.ADMIN,
        "Get the exam's result, and why people answer instead",
        response=FirstAnswersStatus,
    )
    async def get(self) -> None:
        """`until` is when the `obstacle` ends, in milliseconds since 1970."""
        services = self.services
        exam = services.component(Exam)
        status = await services.component(bot.FirstAnswers).read_status()
        sites = await services.component(HelpCentres).sites_with_articles(services.config)
        is_held = await services.store.read(restore_hold.is_held)
        self.respond(
            FirstAnswersStatus(
                exam=await exam.read(),
                has_passed=exam.is_passed,
                sites_with_articles=[site.name for site in sites],
                obstacle="restore_hold" if is_held else status.obstacle,
                until=None if is_held else status.until_ms,
                answers_today=status.answers_today,
            )
        )


class FirstAnswersExamHandler(ApiHandler):
    """Repeats the exam."""

    @override
    @operation("/api/first-answers/exam", Right.ADMIN, "Repeat the model's exam", response=None)
    async def post(self) -> None:
        """The exam runs in the background, and only while first answers are on."""
        await self.services.settings.reload()  # another node may just have saved them
        await self.services.component(Exam).repeat()
        self.respond(None)


class RecentQuestionsHandler(ApiHandler):
    """Real questions for a trial."""

    @override
    @operation(
        "/api/first-answers/questions",
        Right.ADMIN,
        "List the first questions of the last 20 chats",
        response=list[RecentQuestion],
    )
    async def get(self) -> None:
        """Greetings, questions with a file, spam, and blocked or imported customers are skipped."""
        found = await self.services.store.searches.read(recent_questions.read, self.services.config)
        for customer in found:
            await self.log_read(ReadKind.OPENED, customer)
        self.respond(list(found.values()))


class FirstAnswersTrialHandler(CancellingHandler):
    """Chooses a passage without answering a customer."""

    @override
    @operation(
        "/api/first-answers/trial",
        Right.ADMIN,
        "Get the first answer to a question, without sending it",
        request=TrialQuestion,
        response=TrialResult,
    )
    async def post(self) -> None:
        """Works while first answers are off, and before the exam. Counts towards the daily limit.

        A failure is `service_failed`, with `reason` in `data`.
        """
        body, services = self.parse_body(TrialQuestion), self.services
        if not any(map(str.strip, body.messages)):
            raise InvalidField("messages", "expected a text that is not blank", reason="required")
        await services.settings.reload()
        if body.site and not services.config.find_site(body.site):
            raise InvalidField("site", f"expected the name of a site, got {body.site!r}")
        self.respond(await self.while_connected(self._choose(body)))

    async def _choose(self, question: TrialQuestion) -> TrialResult:
        config, started = self.services.config, time.monotonic()
        site = site_of_chat(config, question.site)
        languages = list(filter(None, (question.language, *config.site_languages(site.name))))
        try:
            async with asyncio.timeout(TRIAL_TIMEOUT_S):
                passage = await self.services.component(Chooser).choose(
                    site, languages, question.messages, charge=Charge.OWNER
                )
        except NotAsked as cause:
            return TrialResult(has_articles=not isinstance(cause, NoPassages))
        except TimeoutError:
            raise ModelFailure(FailureReason.TIMEOUT) from None
        if passage is None:
            return TrialResult()
        is_slow = time.monotonic() - started > bot.TIMEOUT_S
        return TrialResult(passage.message, slower_than_s=bot.TIMEOUT_S if is_slow else None)
