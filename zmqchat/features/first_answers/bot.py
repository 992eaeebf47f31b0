"""The bot inside the node: it takes a question, lets the model choose, and sends that passage."""

import asyncio
import contextlib
import functools
from collections.abc import Callable

from zmqchat.chat.sessions.hub import Session
from zmqchat.errors import Refused, StoreUnavailable
from zmqchat.features.assist.endpoint import Charge
from zmqchat.features.assist.failures import FailureReason, ModelFailure
from zmqchat.features.assist.settings import HEALTH_KIND
from zmqchat.features.first_answers import attempts, follow_up, limits
from zmqchat.features.first_answers.attempts import Question, Step
from zmqchat.features.first_answers.choosing import Chooser, NotAsked
from zmqchat.features.first_answers.exam import Exam
from zmqchat.features.first_answers.passages import Passage
from zmqchat.features.help_centre.centres import HelpCentres, site_of_chat
from zmqchat.features.replies.rows import REVISION
from zmqchat.features.self_service.matcher import ArticleMatcher
from zmqchat.i18n.translator import Translator
from zmqchat.protocol.cases import Route
from zmqchat.protocol.names import (
    FIRST_ANSWERS_BOT,
    clean_name,
    get_customer_channel,
    get_customer_site,
)
from zmqchat.store.db import key_values
from zmqchat.store.db.records import Draft
from zmqchat.store.messages import customer_profile
from zmqchat.store.models.first_answers import Outcome
from zmqchat.tasks import PeriodicTask, Tasks, retrieve_exception, wait_shared
from zmqchat.timeouts import scaled
from zmqchat.web.rest.services import Services

QUIET_S = 1.0  # quick messages get one answer
TIMEOUT_S = scaled(20.0)
POLL_S = 5.0

_NOT_ASKED = (
    FailureReason.NOT_CONNECTED,
    FailureReason.RESTORE_HOLD,
    FailureReason.BUSY,
    FailureReason.DAILY_LIMIT,
)


class FirstAnswers:
    """Answers the questions that this node's chats send. Any node follows up on any answer."""

    def __init__(self, services: Services) -> None:
        self.follow_up = PeriodicTask(
            "follow up on first answers",
            self._follow_up,
            lambda: POLL_S,
            is_needed=lambda: self._may_have_checks or self.is_on(),
        )
        self._services = services
        self._store = services.store
        self._tasks = Tasks()
        self._working: dict[str, asyncio.Task[None]] = {}  # by customer
        self._may_have_checks = True  # they outlast the setting, and a restart
        services.chat.delivery.set_responder(self)
        services.component(ArticleMatcher).decliners.append(self._has_declined)
        self.follow_up.run_soon()

    async def read_status(self) -> limits.BotStatus:
        now_ms, config = self._services.clock.now_ms(), self._services.config
        return await self._store.read(limits.read_status, now_ms, config.assist.daily_limit)

    async def stop(self) -> None:
        await self._tasks.cancel()

    def is_on(self) -> bool:
        return self._services.config.assist.first_answers != "off"

    def _may_answer(self) -> bool:
        return self.is_on() and self._services.component(Exam).is_passed

    def wants(self, session: Session) -> bool:
        if not (self._may_answer() and session.v1) or get_customer_channel(session.user):
            return False
        is_always = self._services.config.assist.first_answers == "always"
        return is_always or not self._services.chat.desk_status.is_here(session)

    def on_stored(self, draft: Draft, seq: int) -> None:
        self._tasks.spawn(self._begin(draft.conversation, seq, draft.route or Route()))

    async def _begin(self, customer: str, seq: int, route: Route) -> None:
        store = self._store
        with contextlib.suppress(StoreUnavailable):  # she waits, and the grace lapses
            if not await store.read(attempts.is_bots_turn, customer):
                return
            has_other_bot = self._services.clock.now_ms() < store.rules.bots_answer_until_ms
            step = await store.write(attempts.begin, customer, seq, has_other_bot=has_other_bot)
            if question := self._publish(customer, step):
                self._may_have_checks = True
                self.follow_up.resume()
                if outdated := self._working.get(customer):
                    outdated.cancel()
                task = self._working[customer] = self._tasks.spawn(self._work(question, route))
                task.add_done_callback(functools.partial(self._forget, customer))

    def _forget(self, customer: str, task: asyncio.Task[None]) -> None:
        if self._working.get(customer) is task:
            del self._working[customer]

    def _publish(self, customer: str, step: Step) -> Question | None:
        self._services.chat.delivery.publish(step.stored)
        if step.update:
            self._services.chat.cases.publish(customer, *step.update)
        return step.question

    async def _work(self, question: Question, route: Route) -> None:
        deadline = asyncio.get_running_loop().time() + TIMEOUT_S
        await asyncio.sleep(QUIET_S)
        with contextlib.suppress(StoreUnavailable):  # likewise, and the attempt counts as an error
            await self._try(question, route, deadline)

    async def _write(
        self, step: Callable[..., Step], question: Question, *args: object, **options: object
    ) -> bool:
        """Run a step, and return whether the attempt goes on. A newer message cannot cancel it."""

        async def write() -> Question | None:
            return self._publish(
                question.customer, await self._store.write(step, question, *args, **options)
            )

        writing = asyncio.create_task(write())
        writing.add_done_callback(retrieve_exception)
        return await wait_shared(writing) is not None

    async def _try(self, question: Question, route: Route, deadline: float) -> None:
        services, config = self._services, self._services.config
        give_up = functools.partial(self._write, attempts.give_up, question)
        visit = (await self._store.read(customer_profile.find, question.customer)).visit
        site = site_of_chat(
            config, get_customer_site(question.customer) or visit.site or route.site
        )
        wanted = (visit.used_language, route.language, *config.site_languages(site.name))
        languages = list(filter(None, wanted))
        articles = (await services.component(HelpCentres).read(site)).articles
        if not (articles and self._may_answer()):
            await give_up(Outcome.LEFT, has_request=False)
            return
        if not await self._write(attempts.allow_request, question, config.assist.daily_limit):
            return
        health = self._store.health.begin(HEALTH_KIND)
        try:
            async with asyncio.timeout_at(deadline):
                passage = await services.component(Chooser).choose(
                    site, languages, question.messages, question.earlier, charge=Charge.CUSTOMER
                )
        except (NotAsked, ModelFailure, TimeoutError) as error:
            if isinstance(error, TimeoutError):  # Assist's own timeout may be longer
                health.failed(f"no first answer within {TIMEOUT_S:g} s")
            has_request = not isinstance(error, NotAsked) and not (
                isinstance(error, ModelFailure) and error.cause in _NOT_ASKED
            )
            await give_up(Outcome.ERROR if has_request else Outcome.LEFT, has_request=has_request)
            return
        if passage is None:
            await give_up(Outcome.NONE, has_request=True)
            return
        # The answer's transaction checks that no article has changed since this revision.
        revision = await self._store.read(key_values.get, REVISION)
        centre = await services.component(HelpCentres).read(site)
        if centre.articles != articles or not self._may_answer():
            await give_up(Outcome.LEFT, has_request=True)
            return
        draft = self._make_draft(question, passage, languages)
        try:
            await self._write(attempts.answer, question, self._store, passage.key, draft, revision)
        except Refused:
            await give_up(Outcome.LEFT, has_request=True)

    def _make_draft(self, question: Question, passage: Passage, languages: list[str]) -> Draft:
        config = self._services.config
        name = Translator(*languages, custom=config.phrases)("help.title")
        return Draft(
            conversation=question.customer,
            author=FIRST_ANSWERS_BOT,
            by_desk=True,
            sender=config.support.account,
            receiver=question.customer,
            agent=clean_name(name) or FIRST_ANSWERS_BOT,
            msg=passage.message,
            client_id=f"first-answer-{question.seq}",
            assigns_case=False,
            formatted=True,
            by_bot=True,
            seen_seq=question.seq,
        )

    async def _has_declined(self, customer: str, since: int) -> bool:
        return self.is_on() and await self._store.read(attempts.has_declined, customer, since)

    async def _follow_up(self) -> None:
        was_busy = self.is_on() or bool(self._working)
        checks = await self._store.read(follow_up.list_next)
        self._may_have_checks = was_busy or bool(checks)
        now_ms = self._services.clock.now_ms()
        due = [(attempt, customer) for at, attempt, customer in checks if at <= now_ms]
        for attempt, customer in due:
            if update := await self._store.write(follow_up.check, attempt, customer):
                self._services.chat.cases.publish(customer, *update)
        if len(due) == follow_up.BATCH:
            self.follow_up.run_soon()
