"""What must hold after every step."""

from collections import Counter, defaultdict

from tests.features.email.model.ledger import MARK, Ledger, Letter
from tests.features.email.model.shop import AGENTS, ModelShop
from tests.features.email.model.sink import Sent


def require(condition: object, problem: str, *details: object) -> None:
    if not condition:
        raise AssertionError(f"{problem}: {'; '.join(map(str, details))}")


async def check_all(shop: ModelShop, ledger: Ledger) -> None:
    await shop.look()
    check_readers(shop, ledger)
    check_places(shop, ledger)
    check_contacts(shop, ledger)
    await check_waiting(shop, ledger)
    await check_teams(shop, ledger)
    await check_aside(shop, ledger)


def check_readers(shop: ModelShop, ledger: Ledger) -> None:
    for sent in shop.sent:
        require(sent.marks, "a mail left that nobody wrote", sent.mail)
        for mark in sorted(sent.marks):
            others = sorted(set(sent.recipients) - ledger.readers[mark])
            require(not others, "a text reached somebody whom nobody chose", mark, others)


def check_sent(sent: Sent, letter: Letter) -> None:
    wrong = (sent.marks ^ set(MARK.findall(letter.text))) - {letter.topic}
    require(not wrong, "a mail differs from what its author chose", letter, wrong)
    for address in letter.bcc:
        require(address in sent.recipients, "a blind copy is missing", letter)
        require(address not in str(sent.mail), "a mail names its blind copy", letter)


async def check_secret(shop: ModelShop, letter: Letter) -> None:
    """Nothing that the customer can ask for leads to a blind copy."""
    name, (address,) = letter.matter.conversation, letter.bcc
    download = await shop.ask(f"/api/customers/{name}/export")
    require(letter.mark.encode() in download.body, "a download is incomplete", download.code)
    require(address.encode() not in download.body, "a download names a blind copy", letter)
    person = await shop.call(f"/api/conversations/{name}/person")
    require(address not in str(person), "a blind copy was taken for the customer", letter)


def check_places(shop: ModelShop, ledger: Ledger) -> None:
    expected = defaultdict(list)  # a letter that was redirected or forwarded is in two matters
    for letter in ledger.letters:
        for one in filter(None, (letter, letter.forwarded)):
            expected[one.mark].append(letter.matter.conversation)
    for mark, names in expected.items():
        found = shop.find(mark)
        require(sorted(found) == sorted(names), "a letter is not in its thread", mark, names, found)
    unknown = shop.rows.keys() - {one.conversation for one in ledger.matters}
    require(not unknown, "a conversation has no matter", unknown)


def check_apart(ledger: Ledger) -> None:
    """Run this last: the other checks show what harm it has done."""
    for name, count in Counter(one.conversation for one in ledger.matters).items():
        require(count == 1, "several matters share a conversation", name)


def check_contacts(shop: ModelShop, ledger: Ledger) -> None:
    for matter in ledger.matters:
        found = shop.conversations[matter.conversation].contact
        require(found == matter.contact, f"under the wrong contact {found}", *matter.letters)


async def check_waiting(shop: ModelShop, ledger: Ledger) -> None:
    waiting = await shop.list_rows("waiting")
    for matter in ledger.matters:
        is_right = matter.conversation in waiting or not matter.questions
        require(is_right, "an unanswered question does not wait", *matter.questions)


async def check_teams(shop: ModelShop, ledger: Ledger) -> None:
    for team, agent in AGENTS.items():
        visible = await shop.list_rows("all", agent)
        for matter in ledger.matters:
            is_right = (matter.conversation in visible) == (matter.team == team)
            require(is_right, f"a matter of {matter.team} is with the wrong team", *matter.letters)


async def check_aside(shop: ModelShop, ledger: Ledger) -> None:
    listed = await shop.list_aside()
    expected = {one.mark for one in ledger.aside}
    require(listed.keys() == expected, "the set-aside list differs in", listed.keys() ^ expected)
    require(await shop.count_aside("root") == len(listed), "the count is wrong", listed)


async def check_erased(shop: ModelShop, ledger: Ledger, address: str, texts: list[str]) -> None:
    """The original of another person's mail stays as it is, with the recipients that it names."""
    if await shop.search_database(*texts):
        left = {one: found for one in texts if (found := await shop.search_database(one))}
        require(not left, "an erased contact has left something", left)
    is_named = any(address.encode() in one.raw for one in (*ledger.letters, *ledger.aside))
    left = await shop.search_database(address) - ({"mail_chunk.data"} if is_named else set())
    require(not left, "an erased contact has left the address", address, left)
