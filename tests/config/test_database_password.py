"""No error repeats the password in a database's connection string."""

import json

import pytest

from tests.cli.runner import NODES
from tests.config.loading import load_errors

STRINGS = [
    "jdbc:mysql://db/chat?user=me&password=hunter2",
    "mysql+pymysql://me:x/hunter2@db/chat",
    "Server=db;Uid=me;Pwd=hunter2",
    "me:hunter2@tcp(db:3306)/chat",
    "mysql://me:x#hunter2@db/chat",
    "mysql://me@db/chat;password=hunter2",
    "mysql://me@db/chat?ssl_ca=/ca.pem;Password=hunter2",
    "mysql://me@db/chat?multi_statements=true%26pwd%3Dhunter2",
    "mysql://me@server:12/x?hunter2@db/chat",
]


@pytest.mark.parametrize("text", [*STRINGS, "mysql -h db -u me -phunter2 chat"])
def test_as_the_database(tmp_path, text):
    (in_file,) = load_errors(tmp_path, f"{NODES}database: {json.dumps(text)}")
    (in_variable,) = load_errors(tmp_path, NODES, ZMQCHAT_DATABASE=text)
    assert "hunter2" not in in_file + in_variable


@pytest.mark.parametrize("text", STRINGS[:5])
@pytest.mark.parametrize("line", ["mesh: {}", "{}: 1"])
def test_in_the_wrong_place(tmp_path, line, text):
    (error,) = load_errors(tmp_path, NODES + line.format(json.dumps(text)))
    assert "hunter2" not in error
