"""The constraints of ``scripts/test --oldest``."""

from scripts import lower_bounds

SETUP = """
[options]
install_requires =
    # old>=1 is only a comment
    http-ece>=1.2; sys_platform != "win32"
    tzdata
[options.extras_require]
mysql = PyMySQL[rsa]>=1.2,<1.3
s3 =
suggest =
test = pytest>=8
"""


def test_only_the_dependencies_of_users_are_lowered(tmp_path, monkeypatch):
    (tmp_path / "setup.cfg").write_text(SETUP)
    monkeypatch.setattr(lower_bounds, "ROOT", tmp_path)
    oldest = ["http-ece==1.2", "pymysql==1.2"]
    assert lower_bounds.oldest_constraints() == oldest
