"""The routes with which an admin connects, changes and tests messenger accounts."""

from typing import override

import msgspec

from zmqchat.config.formats import MAX_TITLE_CHARS, TITLE
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.messengers.accounts import causes, saving, status
from zmqchat.features.messengers.accounts.registry import Messengers
from zmqchat.features.messengers.accounts.saving import MessengerChange, NewMessenger
from zmqchat.features.messengers.accounts.status import MessengerAccount
from zmqchat.features.messengers.interface.context import AccountProblem
from zmqchat.features.messengers.interface.kinds import CheckOutcome, MessengerKind
from zmqchat.features.messengers.interface.messenger import Messenger
from zmqchat.protocol.names import is_blank, one_line
from zmqchat.protocol.scopes import Scope
from zmqchat.settings.editing import is_internal
from zmqchat.store.db.health import ServiceKind
from zmqchat.store.jobs import restore_hold
from zmqchat.web.api.settings.cards import CardsHandler
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.operations import operation


class MessengerAccounts(msgspec.Struct, rename="camel"):
    """All messenger accounts, and what a new one needs."""

    accounts: list[MessengerAccount]
    public_url: str
    is_public: bool


class SavedMessenger(msgspec.Struct):
    """An account, and the secrets that the node has just generated for it."""

    account: MessengerAccount
    generated: dict[str, str]


class MessengerTestResult(msgspec.Struct):
    """The code and the cause of a problem, or else the account's name and its link."""

    ok: bool
    problem: str = ""
    detail: str = ""
    name: str = ""
    link: str = ""


class _AccountsHandler(CardsHandler):
    @property
    def messengers(self) -> Messengers:
        return self.services.component(Messengers)

    async def list_accounts(self) -> dict[str, MessengerAccount]:
        services = self.services
        cards, configured = (
            services.settings.merged.cards_in("messenger"),
            self.messengers.configured,
        )
        if not configured:
            return {}
        channels = [card.config.channel for card in cards.values()]
        last = await services.store.read(status.read_last_messages, channels)
        await services.store.health.flush()
        report = await services.monitor.health.read()
        return {
            key: status.describe(
                one.context, cards[key], report, last.get(cards[key].config.channel)
            )
            for key, one in configured.items()
        }

    async def update(self, account_id: str, change: MessengerChange) -> saving.SaveResult:
        kinds = self.messengers.kinds
        return await self.services.store.write(
            saving.update, self.editor, kinds, account_id, change
        )

    async def respond_saved(self, result: saving.SaveResult) -> None:
        await self.services.settings.propagate_change()
        if (account := (await self.list_accounts()).get(result.account_id)) is None:
            raise Refused(ErrorCode.NOT_FOUND, "the messenger account was removed")
        self.respond(SavedMessenger(account, result.generated))


class MessengerKindsHandler(_AccountsHandler):
    """Lists the installed messengers."""

    @override
    @operation(
        "/api/messenger-kinds",
        Right.AGENT,
        "List the kinds of messengers",
        response=list[MessengerKind],
    )
    async def get(self) -> None:
        self.respond([class_.kind for class_ in self.messengers.kinds.values()])


class MessengersHandler(_AccountsHandler):
    """Lists and creates accounts."""

    @override
    @operation(
        "/api/messengers",
        Right.ADMIN,
        "List the messenger accounts",
        response=MessengerAccounts,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def get(self) -> None:
        """`isPublic` is false if `publicUrl` is local or lacks HTTPS."""
        services = self.services
        await services.settings.reload()
        url = services.outbound.mailer.base_url
        is_public = url.startswith("https:") and not is_internal(url)
        accounts = list((await self.list_accounts()).values())
        self.respond(MessengerAccounts(accounts, url, is_public))

    @override
    @operation(
        "/api/messengers",
        Right.ADMIN,
        "Add a messenger account",
        request=NewMessenger,
        response=SavedMessenger,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def post(self) -> None:
        """`values` has the `fields` of the kind. Generated secrets are returned only this once.

        Without `id`, the node chooses one. An account that was removed gets its former id, and its
        conversations continue. The error `invalid_setting` lists `problems` in `data`.
        """
        new, kinds = self.parse_body(NewMessenger), self.messengers.kinds
        result = await self.services.store.write(saving.create, self.editor, kinds, new)
        await self.respond_saved(result)


class MessengerChangeHandler(_AccountsHandler):
    """Changes an account."""

    @override
    @operation(
        "/api/messengers/{messenger}",
        Right.ADMIN,
        "Change or pause a messenger account",
        request=MessengerChange,
        response=SavedMessenger,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def post(self, account_id: str) -> None:
        """What is omitted stays unchanged. An empty value keeps a secret, and resets an option.

        `renew` names generated secrets to replace. To remove the account, delete its card in the
        settings section `messenger`.
        """
        await self.respond_saved(await self.update(account_id, self.parse_body(MessengerChange)))


class MessengerTestHandler(_AccountsHandler):
    """Tests an account, also one that is paused."""

    @override
    @operation(
        "/api/messengers/{messenger}/test",
        Right.ADMIN,
        "Test a messenger account",
        response=MessengerTestResult,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def post(self, account_id: str) -> None:
        """Writes to no customer. An account without a name gets its name at the messenger."""
        await self.services.settings.reload()  # another node may just have saved it
        if (messenger := self.messengers.configured.get(account_id)) is None:
            raise Refused(ErrorCode.NOT_FOUND, "unknown messenger account")
        outcome = await self._check(messenger)
        if isinstance(outcome, AccountProblem):
            self.respond(MessengerTestResult(ok=False, problem=outcome.code, detail=outcome.text))
            return
        name = one_line(outcome.name)[:MAX_TITLE_CHARS].strip()
        is_unchanged = self.messengers.configured.get(account_id) is messenger
        if (
            not is_blank(name)
            and TITLE.is_valid(name)
            and is_unchanged
            and not messenger.context.config.name
        ):
            await self.update(account_id, MessengerChange(name=name))
            await self.services.settings.propagate_change()
        self.messengers.note_tested(account_id)
        link = outcome.link if outcome.link.startswith("https://") else ""
        self.respond(MessengerTestResult(ok=True, name=name, link=link))

    async def _check(self, messenger: Messenger) -> CheckOutcome | AccountProblem:
        store = self.services.store
        if await store.read(restore_hold.is_held):
            return status.RESTORE_HOLD
        attempt = store.health.begin(ServiceKind.MESSENGER_OUT, messenger.context.config.id)
        outcome = await causes.run_check(messenger.context, messenger.check)
        if isinstance(outcome, AccountProblem):
            attempt.unreachable(causes.to_cause(outcome))
        else:
            attempt.succeeded()
        await store.health.flush()
        return outcome
