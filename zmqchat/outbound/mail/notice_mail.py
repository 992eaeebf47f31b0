"""The rules for an e-mail with a notice, whether it is a chat mail or a mailbox's reply."""

from collections.abc import Collection, Sequence

from zmqchat.outbound.mail.answer_mail import MailedNotices
from zmqchat.protocol import webhooks
from zmqchat.protocol.delivery import FailureReason
from zmqchat.protocol.tokens import NOTICES_ROLE, Purpose, Tokens, UserToken
from zmqchat.store.database import Store
from zmqchat.store.outbound import notice_addresses
from zmqchat.store.outbound.notice_addresses import NoticeObstacle


class NoticeMails:
    """Checks a notice's address when its e-mail is due, and makes the links to unsubscribe."""

    def __init__(self, store: Store, tokens: Tokens, link_lifetime_s: int) -> None:
        self._store = store
        self._tokens = tokens
        self._link_lifetime_s = link_lifetime_s

    async def find_obstacle(self, address: str) -> FailureReason | None:
        """An address may bounce or unsubscribe while its notice waits for the provider."""
        store = self._store
        found = await store.read(notice_addresses.find_obstacles, store.name_hash, [address])
        if found.get(address) is NoticeObstacle.NO_SUCH_ADDRESS:
            return FailureReason.NO_SUCH_ADDRESS
        return FailureReason.UNSUBSCRIBED if found else None

    async def admit(
        self, unread: Sequence[webhooks.Event], address: str
    ) -> tuple[list[webhooks.Event], set[int]]:
        """Return the events that a chat mail may have, and the seqs of the notices among them."""
        store, customer = self._store, unread[0].conversation
        seqs = _list_interim(unread)
        notices = await store.read(notice_addresses.list_notices, customer, seqs) if seqs else seqs
        if not notices:
            return list(unread), notices
        admitted = await store.write(notice_addresses.admit_chat_mail, customer, notices, address)
        withheld = notices - admitted
        return [one for one in unread if one.message and one.message.seq not in withheld], admitted

    async def release(self, unsent: Sequence[webhooks.Event], address: str) -> None:
        """Undo `admit` for a chat mail that will never leave."""
        if seqs := _list_interim(unsent):
            await self._store.write(notice_addresses.release, unsent[0].conversation, seqs, address)

    async def note_failure(self, address: str, reason: FailureReason | None) -> None:
        """Call this when any e-mail has failed for good."""
        if reason is FailureReason.NO_SUCH_ADDRESS:
            await self._store.write(
                notice_addresses.record, address, NoticeObstacle.NO_SUCH_ADDRESS
            )

    def make_links(
        self, seqs: Collection[int], address: str, base_url: str, page_url: str, now_ms: int
    ) -> MailedNotices:
        """The token names no conversation, and has only a hash of the address."""
        key, now_s = notice_addresses.hash_address(self._store.name_hash, address), now_ms // 1000
        claims = UserToken(key, NOTICES_ROLE, "", now_s, now_s + self._link_lifetime_s)
        token = self._tokens.make(Purpose.UNSUBSCRIBE_NOTICES, claims)
        one_click = f"{base_url}/api/mail/stop-notices?token={token}"
        return MailedNotices(seqs, f"{page_url}#stop-notices={token}", one_click)


def _list_interim(events: Sequence[webhooks.Event]) -> set[int]:
    return {one.message.seq for one in events if one.message and one.message.interim}
