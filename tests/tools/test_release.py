"""scripts/release, on a small project with the same layout."""

import os
import re
import shutil
import subprocess
import sys
import tarfile
from datetime import date
from importlib.metadata import Distribution, distribution, version
from pathlib import Path

import pytest
from click import ClickException

from scripts.releasing.dependencies import describe_dependencies
from scripts.releasing.programs import git
from scripts.releasing.versions import parse_version, write_version
from tests.support.processes import ROOT

FILES = {
    ".gitignore": "dist/\n*.db\n__pycache__/\n",
    "CHANGELOG.md": "# Changelog\n\n## Unreleased\n\n### Added\n- More.\n\n## 1.0.0 - 2020-01-01\n",
    "LICENSE": "MIT",
    "MANIFEST.in": "include *.db *.md\n",
    "README.md": "tar xf zmqchat-1.1.0.tar.gz\n",
    "SECURITY.md": (ROOT / "SECURITY.md").read_text(),
    "constraints.txt": "",
    "customers.db": "ignored by git",
    "pyproject.toml": (ROOT / "pyproject.toml").read_text(),
    "setup.cfg": """
[metadata]
name = zmqchat
version = attr: zmqchat.__version__
[options]
packages = zmqchat
install_requires = rich
""",
    "zmqchat/__init__.py": '__version__ = "1.1.0.dev0"\n',
    "zmqchat/__main__.py": """
from zmqchat import __version__
print("zmqchat", __version__)
""",
    "zmqchat/pages/client/client.js": "export class Client {}",
}
in_project = pytest.mark.usefixtures("_project")


@pytest.fixture
def _project(tmp_path, monkeypatch):
    if shutil.which("git") is None:
        pytest.skip("git is missing")
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("GIT_CONFIG_GLOBAL", os.devnull)
    monkeypatch.setenv("PYTHONPATH", str(ROOT))
    Path("zmqchat/pages/client").mkdir(parents=True)
    for name, text in FILES.items():
        Path(name).write_text(text)
    shell("git init && git config user.name Ann && git config user.email ann@example.com")
    shell("git add . && git commit -m start")


def shell(command):
    return subprocess.check_output(command, shell=True, text=True)


def release(*arguments):
    command = (sys.executable, "-m", "scripts.releasing", *arguments)
    return subprocess.run(command, capture_output=True, text=True)


def check_fails_without_changes(arguments, message):
    state = "git show-ref --head; git status --short; git worktree list; echo dist/*"
    before = shell(state)
    done = release(*arguments.split())
    assert done.returncode == 1
    assert message in done.stderr
    assert shell(state) == before


@pytest.mark.parametrize("text", ["", "1.2", "v1.2.0", "1.02.0", "1.2.0rc1", "1.2.0\n"])
def test_version_has_three_numbers(text):
    with pytest.raises(ValueError, match="three numbers"):
        parse_version(text)


def test_our_changelog_and_policy_take_two_releases(tmp_path):
    changelog, policy = (
        Path(shutil.copy(ROOT / name, tmp_path)) for name in ("CHANGELOG.md", "SECURITY.md")
    )
    (tmp_path / "zmqchat").mkdir()
    for name in ("README.md", "zmqchat/__init__.py"):
        (tmp_path / name).write_text(FILES[name])
    for number in ("2.0", "2.1"):
        if "## Unreleased" not in (text := changelog.read_text()):  # as just after a release
            changelog.write_text(text.replace("\n## ", "\n## Unreleased\n\nMore.\n\n## ", 1))
        write_version(tmp_path, parse_version(f"{number}.0"), date(2030, 1, 2))
        assert f"\n## {number}.0 - 2030-01-02\n" in changelog.read_text()
        assert f"\nOnly the newest release of {number} is supported.\n" in policy.read_text()


@in_project
@pytest.mark.parametrize(
    ("preparation", "arguments", "message"),
    [
        ("echo >>README.md", "1.1.0", "M README.md"),
        ("touch notes", "1.1.0", "?? notes"),
        ("", "1.0.1", "the source is at 1.1.0.dev0"),
        ("", "1.1.0 --build-only", "check out the release 1.1.0"),
        ("git tag v1.1.0", "1.1.0", "v1.1.0 already exists"),
        ("git switch --detach", "1.1.0", "switch to a branch"),
        ("mkdir -p dist/1.1.0", "1.1.0", "dist/1.1.0 already exists"),
        ("sed -i 5,6d CHANGELOG.md; git commit -am empty", "1.1.0", "lists the changes"),
        ("echo 1/0 >zmqchat/__main__.py; git commit -am break", "1.1.0", "ZeroDivisionError"),
        (
            "echo 'import os; os.kill(os.getppid(), 15)' >zmqchat/__main__.py; git commit -am stop",
            "1.1.0",
            "Aborted",
        ),
    ],
)
@pytest.mark.large
def test_failure_changes_nothing(preparation, arguments, message):
    shell(preparation)
    check_fails_without_changes(arguments, message)


@in_project
@pytest.mark.large
def test_failure_of_the_last_step_removes_tag_and_files():
    Path(".git/index.lock").touch()
    check_fails_without_changes("1.1.0", "git merge")


@in_project
@pytest.mark.large
def test_release_is_tagged_and_can_be_rebuilt():
    done = release("2.0.0")
    assert done.returncode == 0, done.stderr
    assert git("describe", "--dirty") == "v2.0.0"
    assert re.search(r"## 2\.0\.0 - [\d-]{10}\n\n### Added", Path("CHANGELOG.md").read_text())
    assert "release of 2.0 is supported." in Path("SECURITY.md").read_text()
    assert "zmqchat-2.0.0.tar.gz" in Path("README.md").read_text()
    assert "| mdurl |" in Path("dist/2.0.0/DEPENDENCIES.md").read_text()
    with tarfile.open("dist/2.0.0/zmqchat-2.0.0.tar.gz") as sdist:
        assert "zmqchat-2.0.0/customers.db" not in sdist.getnames()
    verify = "cd dist/2.0.0 && sha256sum --check SHA256SUMS"
    verified = shell(verify)
    assert all(name in verified for name in ("none-any", "tar.gz", "DEPENDENCIES"))
    assert "zmqchat-client-2.0.0.tgz" in verified
    workflow = (ROOT / ".github/workflows/release.yml").read_text()
    for_pypi = Path("dist/2.0.0").glob(re.search(r"mv (\S+) dist", workflow)[1])
    assert sorted(file.suffix for file in for_pypi) == [".gz", ".whl"]

    shell("rm -r dist && git switch --detach")
    assert release("2.0.0", "--build-only").returncode == 0
    assert shell(verify) == verified


@pytest.mark.long  # the newest Python, which runs the quick tests, lacks an extra
def test_every_dependency_has_a_licence():
    page = describe_dependencies(distribution("zmqchat"))
    assert f"| yarl | {version('yarl')} | Apache-2.0 |  |" in page
    assert f"| PyMySQL | {version('PyMySQL')} | MIT | mysql |" in page
    assert "pytest" not in page


def test_unknown_licence_is_an_error(tmp_path, monkeypatch):
    (folder := tmp_path / "vague-1.dist-info").mkdir()
    metadata = "Name: vague\nVersion: 1\nLicense: UNKNOWN\nRequires-Dist: vague\n"
    (folder / "METADATA").write_text(metadata)
    monkeypatch.syspath_prepend(tmp_path)
    with pytest.raises(ClickException, match="vague declares no licence"):
        describe_dependencies(Distribution.at(folder))
