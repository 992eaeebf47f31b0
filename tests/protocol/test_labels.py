"""The texts of the two buttons below a bot's answer are recognised in every language."""

import pytest

from zmqchat.i18n.catalogues import languages, read_catalogue
from zmqchat.i18n.language_files import read_phrase
from zmqchat.protocol import labels


def test_each_shown_label_is_recognised_without_parsing_a_catalogue():
    shown = [read_catalogue(tag, "common") for tag in languages()]
    labels._list_labels.cache_clear()
    before = read_catalogue.cache_info()
    for phrases in shown:
        assert labels.is_person_label(phrases["buttons.person"])
        assert labels.is_solved_label(phrases["buttons.solved"])
        assert not labels.is_person_label(phrases["buttons.solved"])
    assert read_catalogue.cache_info() == before


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ('"buttons.person" = "Tala með manneskju" # a comment', "Tala með manneskju"),
        ("  'buttons.person'='Ongea na mtu'", "Ongea na mtu"),
        ('# "buttons.person" = "Old"', None),
        ('"buttons.person" = no quotes', None),
        ('"buttons.person" = { other = "Many" }', None),
    ],
)
def test_a_label_is_read_from_an_edited_file(tmp_path, encoding, line, expected):
    file = tmp_path / "xx.toml"
    file.write_bytes(f'name = "X"\r\n[common]\r\n{line}\r\n'.encode(encoding))
    assert read_phrase(file, "buttons.person") == expected
