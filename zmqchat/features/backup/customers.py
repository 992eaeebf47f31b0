"""Keeps customers' corrected addresses, their withdrawn consents, and undone links between them."""

from collections.abc import Iterable, Iterator

import msgspec
from msgspec.structs import replace

from zmqchat.features.backup.changes import RepeatedChanges
from zmqchat.features.backup.salvage import read_rows
from zmqchat.features.backup.sealed_rows import seal
from zmqchat.features.backup.table_copy import Row
from zmqchat.protocol.customer_profile import CustomerAttributes, Details, Edits
from zmqchat.store.accounts import link_access
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import EndedAccess
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.messages import customer_profile
from zmqchat.store.models import CustomerDetailsTable, SettingTable, UserTable
from zmqchat.store.models.channels import ChannelAddressTable
from zmqchat.store.models.notices import NoticeObstacleTable
from zmqchat.store.models.persons import PersonLinkTable
from zmqchat.store.outbound import answer_mails, former_addresses, notice_addresses

_UNSUBSCRIBED_PREFIX = "no_mail_"  # see `customer_profile.address_key`
_LINKED, _SEPARATE = ("linked", "proven"), "separate"  # see `PairState`

# -- the replaced database ----------------------------------------------------------------------


def read_addresses(replaced: Database) -> Iterator[Row]:
    return seal(replaced, _read_addresses(replaced))


def _read_addresses(replaced: Database) -> Iterator[tuple[str, tuple[Details, Edits]]]:
    table = CustomerDetailsTable
    damage: msgspec.DecodeError | None = None
    for name, *columns in read_rows(replaced, table.customer, table.details_json, table.edits):
        try:
            details, edits = customer_profile.decode(*columns)
        except msgspec.DecodeError as error:
            damage = error
            continue
        addresses = _copy_addresses(details, Details())
        if addresses != Details() or edits.links_revoked_at:
            yield name, (addresses, replace(edits, name="", replaced_name=""))
    if damage is not None:
        raise damage


def read_ended_link_access(replaced: Database) -> Iterator[Row]:
    at, kept = UserTable.link_access_ended_at, UserTable.link_access_kept
    rows = read_rows(replaced, UserTable.name, at, kept, UserTable.forgotten_at, where=at > 0)
    ended = (
        (name, EndedAccess(at_ms, browser or "", forgotten_at or 0))
        for name, at_ms, browser, forgotten_at in rows
    )
    return seal(replaced, ended)


def read_unsubscribed(replaced: Database) -> Iterator[Row]:
    key = SettingTable.key
    return read_rows(replaced, key, where=key.startswith(_UNSUBSCRIBED_PREFIX))


def read_notice_obstacles(replaced: Database) -> Iterator[Row]:
    return read_rows(replaced, NoticeObstacleTable.address_hash, NoticeObstacleTable.reason)


def read_shop_blocks(replaced: Database) -> Iterator[Row]:
    """Yield the customers who have blocked the shop in their messenger."""
    table = ChannelAddressTable
    columns = (table.customer, table.block_changed_at)
    return seal(replaced, read_rows(replaced, *columns, where=table.is_blocked))


def read_separations(replaced: Database) -> Iterator[Row]:
    table = PersonLinkTable
    columns = (table.customer, table.other)
    return seal(replaced, read_rows(replaced, *columns, where=table.state == _SEPARATE))


# -- the working copy ---------------------------------------------------------------------------


def _copy_addresses(source: Details, target: Details) -> Details:
    def copy(new: CustomerAttributes, old: CustomerAttributes) -> CustomerAttributes:
        return replace(old, email=new.email, is_email_verified=new.is_email_verified)

    said, proven = copy(source.said, target.said), copy(source.proven, target.proven)
    return replace(target, email=source.email, said=said, proven=proven)


def _has_site_corrected(old: Details, new: Details) -> bool:
    """Whether the site has replaced an address, or no longer verifies it."""
    return any(
        a.email and b.email and (a.email != b.email or a.is_email_verified > b.is_email_verified)
        for a, b in ((old.said, new.said), (old.proven, new.proven))
    )


class CustomerChanges:
    """Changes the working copy, inside a transaction, and records each change."""

    def __init__(self, transactions: Transactions, now_ms: int, result: RepeatedChanges) -> None:
        self._transactions = transactions
        self._database = transactions.database
        self._now_ms = now_ms
        self._result = result
        self._revoked: set[str] = set()

    def correct_addresses(self, later: Iterable[tuple[str, tuple[Details, Edits]]]) -> None:
        """Single revoked links are among the keys of `channels.read_keys_of_deleted_messages`."""
        for name, (new, new_edits) in later:
            old, edits = customer_profile.find_with_edits(self._database, name)
            # A person's change revokes the links. A purge or a conversion of old data does not.
            is_revoked = new_edits.links_revoked_at > edits.links_revoked_at
            details = _copy_addresses(new, old)
            is_changed = details != old and (is_revoked or _has_site_corrected(old, new))
            if not (is_changed or is_revoked):
                continue
            customer_profile.lock(self._transactions, self._now_ms, name)
            since_ms = edits.links_revoked_at
            if is_revoked:
                edits = replace(new_edits, name=edits.name, replaced_name=edits.replaced_name)
                self._report_revoked(name)
            else:
                edits = replace(
                    edits, email=new_edits.email, verified_email=new_edits.verified_email
                )
            customer_profile.save(self._database, name, details if is_changed else old, edits)
            if is_changed:
                self._result.kept.append(f"changed: the e-mail address of {name!r}")
                address, transactions = old.preferred_email, self._transactions
                is_disowned = customer_profile.is_disowned(transactions, name, edits, address)
                if is_disowned and not details.gets_mail_at(address):
                    name_hash = transactions.erased_names.hash_name
                    recipient = answer_mails.hash_recipient(name_hash, name, address)
                    former_addresses.undo_reading(
                        transactions, self._now_ms, name, [recipient], since_ms
                    )

    def end_link_access(self, later: Iterable[tuple[str, EndedAccess]]) -> None:
        for name, ended in later:
            if ended.at_ms > link_access.read(self._database, name).at_ms:
                link_access.save(self._transactions, self._now_ms, name, ended)
                self._report_revoked(name)

    def _report_revoked(self, name: str) -> None:
        """One line covers both the links and the access from them."""
        if name not in self._revoked:
            self._revoked.add(name)
            self._result.kept.append(f"revoked: the e-mailed links of {name!r}")

    def unsubscribe(self, keys: Iterable[Row]) -> None:
        for (key,) in keys:
            if not customer_profile.is_unsubscribed(self._database, key):
                key_values.put(self._database, key, "")
                self._result.kept.append("unsubscribed: an e-mail address")  # only a hash is known

    def stop_notices(self, obstacles: Iterable[Row]) -> None:
        for address_hash, reason in obstacles:
            if notice_addresses.add_hash(self._database, address_hash, reason):
                self._result.kept.append(f"no notices to an e-mail address: {reason}")

    def block_shop(self, later: Iterable[tuple[str, int]]) -> None:
        table = ChannelAddressTable
        for name, at_ms in later:
            update = table.update(is_blocked=True, block_changed_at=at_ms)
            if update.where(table.customer == name, ~table.is_blocked).execute(self._database):
                self._result.kept.append(f"unsubscribed: {name!r} from the messenger")

    def separate(self, pairs: Iterable[tuple[str, str]]) -> None:
        """A wrong link would put one person's conversation into another's export or erasure."""
        table = PersonLinkTable
        for name, other in pairs:
            update = table.update(state=_SEPARATE, at=self._now_ms)
            is_pair = (table.customer == name) & (table.other == other)
            if update.where(is_pair, table.state.in_(_LINKED)).execute(self._database):
                self._result.kept.append(f"unlinked: {name!r} and {other!r}")
