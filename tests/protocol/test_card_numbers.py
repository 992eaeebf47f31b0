"""Masking finds card numbers however they are written, and leaves other numbers alone.

All numbers are the networks' published test numbers, or generated. Run this module to print the
false positives that docs/owners/masking.md states.
"""

import datetime
import random
import re
import string
import uuid

import pytest

from zmqchat.protocol.card_numbers import is_same_text, mask_card_numbers

VISA, AMEX = "4111111111111111", "378282246310005"
TEST_NUMBERS = (
    *(VISA, "4242424242424242", "5555555555554444", "2223003122003222", AMEX),
    *("6011111111111117", "3056930009020004", "36227206271667", "3566002020360505"),
    *("6200000000000005", "6205500000000000004", "6759649826438453"),
)
SEPARATORS = ("", " ", "  ", "-", " - ", "–", ".", "_", "\xa0", "\u2009", "\u202f", "\u3000")
SEPARATORS += ("\n", "\r\n", "\t", "\u200b", "%20")
SEPARATORS += ("\n> ", " \r\n>>", "-\n> ", "\n > > > > > > ", "\n>\n> ", "\n| ", "\n AB> ")


def grouped(digits, size=4, separator=" "):
    return separator.join(digits[at : at + size] for at in range(0, len(digits), size))


def fill(rng, pattern):
    return re.sub("#", lambda _: rng.choice(string.digits), pattern)


def with_luhn(digits):
    doubled = (int(digit) * (2 - index % 2) for index, digit in enumerate(reversed(digits)))
    return digits + str(-sum(sum(divmod(value, 10)) for value in doubled) % 10)


def card(rng):
    prefix, length = rng.choice((("4", 16), ("53", 16), ("2400", 16), ("37", 15), ("62", 16)))
    return with_luhn(fill(rng, prefix.ljust(length - 1, "#")))


def iban(rng):
    country, length = rng.choice((("DE", 18), ("AT", 16), ("FR", 23), ("ES", 20), ("PL", 24)))
    account = fill(rng, "#" * length)
    check = 98 - int(account + "".join(str(int(char, 36)) for char in country) + "00") % 97
    return grouped(f"{country}{check:02}{account}", 4, rng.choice(("", " ")))


def moment(rng, *formats):
    at = datetime.datetime.fromtimestamp(rng.uniform(1.6e9, 1.9e9), datetime.UTC)
    return at.strftime(rng.choice(formats))


def one_of(*patterns):
    return lambda rng: fill(rng, rng.choice(patterns))


NEVER_MASKED = {
    "order": one_of("######", "##########", "3##-#######-#######", "40#-#######-#######"),
    "phone": one_of("+49 1## ########", "49###########", "(5##) ###-####", "+39 3## ### #######"),
    "two phones": one_of("+41 44 ### ## ##\n+41 79 ### ## ##", "5##-###-#### 6##-###-####"),
    "IBAN": iban,
    "IMEI": lambda rng: with_luhn(fill(rng, rng.choice(("35", "86", "01", "49")) + "#" * 12)),
    "EAN": one_of("4############", "#############", "# ###### ######"),
    "tracking": one_of(
        "1Z###AA1##########",
        "############",
        "9400 #### #### #### #### ##",
        "9400##################",
        "0034 0434 #### #### ####",
        "00340434############",
    ),
    "time": lambda rng: moment(rng, "%Y-%m-%d %H:%M:%S.%f", "%Y%m%d%H%M%S", "%d.%m.%Y %H.%M.%S"),
    "Unix time": one_of("17###########", "17##############", "17#################"),
    "two dates": lambda rng: " - ".join(moment(rng, "%d.%m.%Y") for _ in range(2)),
    "coordinates": one_of("5#.###### 1#.######"),
}
SOMETIMES_MASKED = {
    **{f"{count} digits": one_of("#" * count) for count in range(14, 25)},
    "20 digits in fours": one_of("#### #### #### #### ####"),
    "two numbers of 8 digits": one_of("######## ########"),
    "UUID": lambda rng: str(uuid.UUID(int=rng.getrandbits(128))),
}


def masked_share(generate, count):
    rng = random.Random(1)
    texts = [f"It is {generate(rng)}, thanks" for _ in range(count)]
    return sum(mask_card_numbers(text) != text for text in texts) / count


@pytest.mark.parametrize("number", TEST_NUMBERS)
def test_every_spacing_is_masked(number):
    for separator in SEPARATORS:
        spellings = [grouped(number, size, separator) for size in (1, 2, 3, 4, 5)]
        for written in (*spellings, separator.join((number[:4], number[4:10], number[10:]))):
            assert mask_card_numbers(f"a {written}, b") == f"a •••• {number[-4:]}, b", written


@pytest.mark.parametrize("zero", ["０", "٠", "۰", "०", "𝟎", "᥆"])
def test_digits_of_other_scripts_are_masked(zero):
    script = {ord("0") + value: ord(zero) + value for value in range(10)}
    room = "12".translate(script)
    text = f"{room}号 卡号{grouped(VISA).translate(script)}です"
    assert mask_card_numbers(text) == f"{room}号 卡号•••• 1111です"


@pytest.mark.parametrize(
    ("text", "masked"),
    [
        ("4111-1111 1111\n1111", "•••• 1111"),
        (f"{VISA} 12/29 123", "•••• 1111 ••/•• •••"),
        (f"{grouped(VISA)} 1229 123", "•••• 1111 •••• •••"),
        (f"{grouped(VISA)} 123 12/2029", "•••• 1111 ••• ••/••••"),
        (f"{grouped(VISA, 2)} 12/29", "•••• 1111 ••/••"),
        (f"{VISA}\nvalid until 12/29\nCVV2: 123", "•••• 1111\nvalid until ••/••\nCVV2: •••"),
        (f"{VISA}1229123", "•••• 1111•••••••"),
        (f"{VISA}12/29", "•••• 1111••/••"),
        (f"{VISA}123", "•••• 1111•••"),
        (f"{AMEX}1234", "•••• 0005••••"),
        (f"{VISA} 120 euros on 12/10/2029", "•••• 1111 120 euros on 12/10/2029"),
        (f"order 7001 {grouped(VISA)}", "order 7001 •••• 1111"),
        (f"{VISA}\n{AMEX}", "•••• 1111\n•••• 0005"),
        (f"{grouped('4242' * 8)}", "•••• 4242 •••• 4242"),
        (f"AT61 1904 3002 3457 3201 {grouped(VISA)}", "AT61 1904 3002 3457 3201 •••• 1111"),
        (f"https://shop.example/?q={grouped(VISA, 4, '+')}", "https://shop.example/?q=•••• 1111"),
    ],
)
def test_neighbours(text, masked):
    assert mask_card_numbers(text) == masked
    assert mask_card_numbers(masked) == masked


def test_no_neighbour_hides_a_card_number():
    rng = random.Random(2)
    before = one_of("", "#### ", "#### #### #### ", "4### #### #### ####\n", "+49 ### ", "##.##. ")
    after = one_of("", " ###", " 0#/3#", " 0#3# ###", " ####", "\n#### #### ####", " ##### Town")
    for _ in range(3000):
        number = card(rng)
        text = before(rng) + grouped(number, 4, rng.choice(("", " ", "-"))) + after(rng)
        digits = re.sub(r"\D", "", mask_card_numbers(text))
        assert number[:12] not in digits, text
        assert number[4:] not in digits, text


@pytest.mark.parametrize(
    "text", ["4111 1111 1111 1112", with_luhn("1" * 15), with_luhn("37" + "1" * 13)]
)
def test_check_digit_prefix_and_length_must_fit(text):
    assert mask_card_numbers(text) == text


def test_lists_of_sizes_stay():
    for first in range(30, 70):
        for step, count in ((1, 7), (1, 8), (2, 7), (2, 8)):
            text = " ".join(str(first + step * index) for index in range(count))
            assert mask_card_numbers(text) == text


@pytest.mark.parametrize("kind", NEVER_MASKED)
def test_other_numbers_stay(kind):
    assert masked_share(NEVER_MASKED[kind], 1000) == 0


@pytest.mark.parametrize(
    ("details", "masked"),
    [
        ("，12/29，123", "，••/••，•••"),
        ("、１２／２９、１２３。", "、••／••、•••。"),
        ("، ١٢/٢٩، ١٢٣", "، ••/••، •••"),
        ("　ＣＶＶ：123です", "　ＣＶＶ：•••です"),
        ("，有效期12/29，安全码123", "，有效期••/••，安全码•••"),
        (" セキュリティコード：123です", " セキュリティコード：•••です"),
        (" رمز الأمان ١٢٣ شكرا", " رمز الأمان ••• شكرا"),
        ("，共123元", "，共123元"),
    ],
)
def test_details_are_masked_between_the_signs_of_other_keyboards(details, masked):
    assert mask_card_numbers(VISA + details) == f"•••• 1111{masked}"


@pytest.mark.parametrize("before", ["", "4006381333931，" * 200])
@pytest.mark.parametrize("separator", "／＿－．。٫−")
def test_separators_of_other_keyboards_are_read(before, separator):
    text = f"{before}卡号：{grouped(VISA, 4, separator)}！"
    assert mask_card_numbers(text) == f"{before}卡号：•••• 1111！"


def test_most_long_numbers_stay():
    assert 0.02 < masked_share(SOMETIMES_MASKED["16 digits"], 2000) < 0.06


@pytest.mark.parametrize(
    "unit", ["4", "4 ", "4111 ", "4-", "4.", "٤", "AB12 ", "4 " + " " * 7, "4111\n> ", "4\n>\n>"]
)
def test_the_longest_message_is_searched_to_its_end(unit):
    assert mask_card_numbers(f"{unit * (65_000 // len(unit))} or {VISA}").endswith("or •••• 1111")


def test_quote_marks_separate_only_at_the_start_of_a_line():
    assert mask_card_numbers(text := grouped(VISA, 4, " > ")) == text
    assert mask_card_numbers(f"> {grouped(VISA, 2)}\n> 5 tents") == "> •••• 1111\n> 5 tents"
    assert mask_card_numbers("4006381333931, " * 200 + "4111 1111\n> 1111 1111").endswith(
        ", •••• 1111"
    )


def test_a_text_is_the_same_as_its_masked_form_only():
    assert is_same_text(VISA, "•••• 1111")
    assert is_same_text("•••• 1111", VISA)
    assert not is_same_text(VISA, grouped(VISA))
    assert not is_same_text(VISA, "•••• 4242")


if __name__ == "__main__":
    for name, generator in (NEVER_MASKED | SOMETIMES_MASKED).items():
        print(f"{name}: {masked_share(generator, 20_000):.2%}")  # noqa: T201


def test_a_text_of_very_many_digits_is_masked_by_shape():
    eans = "4006381333931\n" * 200
    cards = (
        "4242 4242 4242 4242, 1234567890123456, 3782 822463 10005 or 1111 2222 4242 4242 4242 4242"
    )
    masked = "•••• 4242, •••• 3456, •••• 0005 or •••• 4242"
    assert mask_card_numbers(f"{eans}pay {cards}") == f"{eans}pay {masked}"
