"""Which changes of a subject start a new matter."""

import pytest

from zmqchat.features.email.intake import subjects

LONG = "The tent that I ordered on the third of May has not arrived at my house"


@pytest.mark.parametrize(
    ("subject", "earlier", "is_changed"),
    [
        ("AW: Re:  order 17", "Order 17", False),
        ("RE: [EXTERNAL] Re: Order 17 [#88213]", "Order 17", False),
        ("EXTERNAL: VS: Fwd: Order 17", "Order 17", False),
        ("***SPAM*** Re[2]: Order 17", "Order 17", False),
        ("EXTERNAL: Re: Order 17", "EXTERNAL: Order 17", False),
        ("(External) R: anything", "", False),
        ("回复：订单", "订单", False),
        ("Re: Order 17", "Fwd: Order 17", False),
        ("Re: Question: sizes", "Question: sizes", False),
        (f"Re: {LONG[:66]}...", LONG, False),
        ("", "Order 17", False),
        ("Re: anything", "", False),
        ("Re: Order 18", "Order 17", True),
        ("Re: Order 1", "Order 17", True),
        ("Invoice (was: Order 17)", "Order 17", True),
        ("Invoice", "", True),
    ],
)
def test_prefixes_and_tags_change_no_subject(subject, earlier, is_changed):
    assert subjects.is_changed(subject, [earlier]) is is_changed


@pytest.mark.parametrize(
    ("subject", "earlier", "expected"),
    [
        ("[EXTERNAL] Re: Tent", "Tent", True),
        ("Re[2]: Tent", "Tent", True),
        ("Tent", "Tent", False),
        ("Re:", "", False),
        ("Re: [Order 2] Question", "[Order 1] Question", False),
    ],
)
def test_a_subject_alone_needs_a_reply_prefix(subject, earlier, expected):
    assert subjects.replies_to(subject, earlier) is expected


@pytest.mark.parametrize(
    ("subject", "earlier", "is_new"),
    [
        ("Re: Broken pole - URGENT", "Broken pole", False),
        ("Re: broken  pole (#4471)", "Broken pole", False),
        ("SUP-123 Broken pole", "Broken pole", False),
        ("Re: Broken poles", "Broken pole", True),
        ("Re: Unbroken pole", "Broken pole", True),
        ("Re: Invoice (was: Broken pole)", "Broken pole", True),
        ("Facture (était : Broken pole)", "Broken pole", True),
        ("Case 00123: Re: Pole", "Pole", False),
        ("Pole bag", "Pole", True),
        ("Store: Pole bag", "Pole", True),
        ("Re: Order 17-2", "Order 17", True),
        ("Re: Order 171", "Order 17", True),
        ("Re: Bill (was: Pole) now", "Bill (was: Pole)", False),
        ("Invoice", "?", True),
        ("回复：订单很急", "订单", False),
        ("订单发票", "订单", True),
        ("加急帐篷杆坏了", "帐篷杆坏了", False),
        ("回复：订单171", "订单17", True),
        ("回复：发票（原：订单）", "订单", True),
        ("Re: ポールの破損について", "ポールの破損", False),
        ("Re: เสาหักด่วน", "เสาหัก", False),
        ("Re: कमी है", "कम", True),
    ],
)
def test_added_words_start_no_matter(subject, earlier, is_new):
    assert subjects.is_new_matter(subject, [earlier]) is is_new
