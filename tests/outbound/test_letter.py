"""What a letter to a customer contains, and what its links do."""

import contextlib
import re
from urllib.parse import parse_qsl

import pytest

from tests.outbound.mailing import mail_settings, mailer, read_backlog
from tests.outbound.smtp_server import SmtpServer, text_of
from tests.store.messages.uploading import CHUNK, upload, with_file
from tests.store.stores import change_rules, draft, store_draft
from tests.support.accounts import ask, bearer, data_of, error_of
from tests.support.client import DESK
from tests.support.shop import Shop
from tests.web.world import world
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.outbound import gate
from zmqchat.outbound.mail import mailer as mailer_module
from zmqchat.outbound.results import Verdict
from zmqchat.protocol.server_events import PublicProfile
from zmqchat.protocol.webhooks import EventKind
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Close
from zmqchat.store.cases.case_state import Author
from zmqchat.store.db.events import Receiver
from zmqchat.store.models import EventTable

pytestmark = pytest.mark.long

CLOSE = Close(Author("anna", "Anna"))


class LetterShop(Shop):
    """A visitor who has asked a question and entered an address."""

    def __init__(self, here, server):
        super().__init__(here.node, here["nobody"], here.everybody)
        self.server = server
        self.ann, self.user = here["ann"], here["ann"].user
        self.proof = ""

    async def enter(self, email, person=None, client_id=None):
        body = {"email": email, "prove": True, "clientId": client_id}
        saved = await ask(f"{self.url}/api/customers/{self.user}", person or self.ann, body)
        return data_of(saved).get("addressProof", "")

    async def answer(self, text="On its way", file=None, agent="anna"):
        answer = draft(self.user, text, agent=agent)
        await store_draft(self.store, with_file(answer, file) if file else answer)

    async def send(self, public_profiles=None):
        """Send the queued answers, and return the e-mail."""
        node = self.node
        post = mailer(node, [node.services.clock.now_ms()], mail_settings(self.server))
        post._settings.teams.public_profiles = public_profiles or {}
        backlog = await read_backlog(node, self.user)
        while (outcome := await post.send(backlog)).verdict is Verdict.SKIPPED:
            backlog = backlog._replace(events=backlog.events[outcome.events :])
        assert outcome.verdict is Verdict.SENT
        return self.server.mails[-1]

    async def open(self, letter, proof=""):
        body = {"mail": links(letter)[-1]["open"], "addressProof": proof}
        granted = await self.call("/api/identity", body)
        return bearer(granted["user"], granted["token"])

    async def is_verified(self):
        details = await self.call(f"/api/customers/{self.user}", who="faq")
        return details["addresses"][0]["verified"]


def links(letter):
    return [dict(parse_qsl(link)) for link in re.findall(r"#(open=\S+)", text_of(letter))]


@pytest.fixture
def open_shop(tmp_path, monkeypatch):
    @contextlib.asynccontextmanager
    async def opened():
        async with world(tmp_path) as here:
            shop = LetterShop(here, server)
            change_rules(
                shop.store,
                receivers=[Receiver(mailer_module.RECEIVER, frozenset({EventKind.ANSWER}))],
            )
            await store_draft(shop.store, draft(shop.user, "Where is my tent?"))
            shop.proof = await shop.enter("Ann@straße.de")
            yield shop

    monkeypatch.setattr(gate, "MAX_PAUSE_S", 0.001)
    with SmtpServer(tmp_path) as server:
        monkeypatch.setenv("SSL_CERT_FILE", str(server.certificate))
        yield opened


async def test_a_letter_names_an_agent_as_the_chat_does(open_shop):
    async with open_shop() as shop:
        await shop.answer("Hello!\n\nOn its way", agent="Anna Reid")
        letter = await shop.send({"Anna Reid": PublicProfile("Anna", None)})
    html = letter.get_body(("html",)).get_content()
    assert "Anna at " in letter["From"]
    assert "On its way\n\nAnna\n" in text_of(letter)
    assert "Reid" not in html
    assert "<br><br>" not in html


async def test_files_are_attached_while_they_fit(open_shop, monkeypatch):
    monkeypatch.setattr(mailer_module, "MAX_ATTACHED_BYTES", 3 * len(CHUNK))
    async with open_shop() as shop:
        for chunks in (2, 2, 1):
            await shop.answer("Here", await upload(shop.store, shop.user, "anna", chunks))
        letter = await shop.send()
    files = [(one.get_filename(), one.get_content()) for one in letter.iter_attachments()]
    assert files == [("图.png", CHUNK * 2), ("图.png", CHUNK)]
    assert text_of(letter).count("File: 图.png (open the conversation to see it): http") == 1


async def test_a_letter_whose_files_are_refused_is_sent_without_them(open_shop, monkeypatch):
    async with open_shop() as shop:
        accept = shop.server.handle_DATA

        async def refuse_files(smtp, session, envelope):
            if b"image/png" in envelope.content:
                return "552 5.7.0 blocked attachment"
            return await accept(smtp, session, envelope)

        monkeypatch.setattr(shop.server, "handle_DATA", refuse_files)
        await shop.answer("Here", await upload(shop.store, shop.user, "anna"))
        assert "File: 图.png" in text_of(await shop.send())


async def test_files_do_not_hold_up_a_letter(open_shop):
    async with open_shop() as shop:
        await shop.answer("Here", await upload(shop.store, shop.user, "anna"))
        tries = EventTable.update(tries=mailer_module.MAX_TRIES_WITH_FILES)
        await shop.store.write(lambda transactions: tries.execute(transactions.database))
        letter = await shop.send()
    assert list(letter.iter_attachments()) == []
    assert "File: 图.png" in text_of(letter)


async def test_only_the_closing_answer_can_be_rated(open_shop):
    async with open_shop() as shop:
        await shop.answer()
        assert "Did this help?" not in text_of(await shop.send())
        await shop.answer("It has arrived")
        await shop.store.write(cases.act, shop.user, CLOSE)
        good, bad, _ = links(await shop.send())
        assert (good["rating"], bad["rating"]) == ("good", "bad")
        body = {"mail": bad["open"], "seq": int(bad["seq"]), "rating": "bad", "msg": "Too\nlate"}

        async def refusal(**changes):
            return error_of(await shop.ask("/api/mail/rating", body | changes))[1]

        assert await refusal(mail=shop.proof) == "unauthenticated"
        assert await refusal(msg="x" * 1001) == "message_too_large"
        assert await shop.store.read(cases.find_rating, shop.user) is None
        data_of(await shop.ask("/api/mail/rating", body))
        rating = await shop.store.read(cases.find_rating, shop.user)
        assert (rating.kind, rating.msg, rating.to) == ("bad", "Too late", "anna")

        await shop.answer("Sorry")
        assert "Did this help?" not in text_of(await shop.send())
        assert await refusal() == "forbidden"


async def test_an_address_is_verified_in_the_browser_that_entered_it(open_shop):
    async with open_shop() as shop:
        await shop.answer()
        letter = await shop.send()
        assert not re.search(r"\btent", text_of(letter) + text_of(letter, "html"))
        assert "Not you?" in text_of(letter)
        elsewhere = await shop.open(letter)
        assert await shop.enter("ann@straße.de", elsewhere) == ""  # it was there already
        await shop.open(letter, elsewhere.headers["Authorization"].removeprefix("Bearer "))
        assert not await shop.is_verified()

        await shop.open(letter, shop.proof)
        assert await shop.is_verified()
        await store_draft(shop.store, draft(shop.user, "And the <b>pegs?"))
        await shop.answer()
        letter = await shop.send()
        assert text_of(letter).endswith("You wrote:\n> And the <b>pegs?\n")
        assert "And the &lt;b&gt;pegs?" in text_of(letter, "html")
        assert "Not you?" not in text_of(letter)

        for email in ("other@example.com", "ann@straße.de"):
            await shop.enter(email)
            assert not await shop.is_verified()


async def test_only_a_repeat_of_the_same_request_gets_the_proof_again(open_shop):
    async with open_shop() as shop:
        await shop.enter("old@example.com", client_id="earlier")
        await shop.enter("new@example.com", client_id="first")
        for client_id in ("earlier", "other", "other", None):
            assert await shop.enter("new@example.com", client_id=client_id) == ""
        assert await shop.enter("new@example.com", client_id="first") != ""


async def test_the_link_to_one_address_verifies_no_other(open_shop, monkeypatch):
    """Not even in the second in which the address changes, when its time cannot revoke it."""
    monkeypatch.setattr("zmqchat.store.messages.customer_edits.is_link_revoked", lambda *_: False)
    async with open_shop() as shop:
        await shop.answer()
        letter = await shop.send()
        for proof in (await shop.enter("other@example.com"), shop.proof):
            body = {"mail": links(letter)[-1]["open"], "addressProof": proof}
            assert error_of(await shop.ask("/api/identity", body)) == (401, "unauthenticated")
            assert not await shop.is_verified()


async def test_the_link_of_an_erased_customer_says_so(open_shop):
    async with open_shop() as shop:
        await shop.answer()
        body = {"mail": links(await shop.send())[0]["open"], "addressProof": shop.proof}
        await shop.store.write(privacy.erase, DATA, shop.user, desk=DESK)
        assert error_of(await shop.ask("/api/identity", body)) == (410, "erased")
