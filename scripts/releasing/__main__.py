"""Makes a release in a temporary work tree, and moves the branch only after all else succeeded."""

import shutil
import signal
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from datetime import UTC, datetime
from pathlib import Path
from tempfile import TemporaryDirectory

import click
from packaging.version import Version

from scripts.releasing.packages import build_packages
from scripts.releasing.programs import git
from scripts.releasing.versions import parse_version, read_version, write_version

INTERRUPTS = (signal.SIGHUP, signal.SIGINT, signal.SIGTERM)


@click.command()
@click.argument("version", type=parse_version)
@click.option("--build-only", is_flag=True, help="Only build a commit that already has VERSION.")
def main(version: Version, build_only: bool) -> None:
    """Set VERSION, build its files in dist/VERSION, commit, and tag. Nothing is published."""
    for number in INTERRUPTS:
        signal.signal(number, signal.default_int_handler)
    target = Path("dist", str(version))
    _check_clean(target)
    with TemporaryDirectory(prefix="zmqchat-release.") as scratch:
        action = _build if build_only else _release
        action(version, Path(scratch), target)


def _check_clean(target: Path) -> None:
    if not Path(".git").exists():
        raise click.ClickException("this folder has no git repository: release from a clone")
    if changes := git("status", "--porcelain", "--untracked-files=normal"):
        raise click.ClickException(f"commit or remove these changes first:\n{changes}")
    if target.exists():
        raise click.ClickException(f"{target} already exists: remove it, or choose another version")


def _build(version: Version, scratch: Path, target: Path) -> None:
    if (current := read_version(Path.cwd())) != version:
        raise click.ClickException(f"the source is at {current}: check out the release {version}")
    with _work_tree(scratch) as source:
        shutil.move(build_packages(source, version, scratch), target)
    print(f"Built {target}.")


def _release(version: Version, scratch: Path, target: Path) -> None:
    tag = f"v{version}"
    if git("tag", "--list", tag):
        raise click.ClickException(f"the tag {tag} already exists: choose a higher version")
    if not (branch := git("branch", "--show-current")):
        raise click.ClickException("HEAD is detached: switch to a branch")
    with _work_tree(scratch) as source:
        write_version(source, version, datetime.now(UTC).date())
        git("-C", source, "commit", "--all", "--message", f"release: set version {version}")
        commit = git("-C", source, "rev-parse", "HEAD")
        output = build_packages(source, version, scratch)
    _check_clean(target)
    if git("branch", "--show-current") != branch or git("rev-list", f"{commit}~...HEAD"):
        raise click.ClickException("the branch changed during the build: run this command again")
    _apply(commit, tag, output, target)
    print(f"Built {target}, committed, and tagged {tag}. To publish it:")
    print(f"    git push --atomic origin {branch} {tag}")


def _apply(commit: str, tag: str, output: Path, target: Path) -> None:
    """Add the files, the tag and the commit to the checkout: all of them, or none."""
    with ExitStack() as undo:
        undo.callback(shutil.rmtree, target, ignore_errors=True)
        shutil.move(output, target)
        git("tag", "--message", f"zmqchat {tag}", tag, commit)
        undo.callback(git, "tag", "--delete", tag)
        signal.pthread_sigmask(signal.SIG_BLOCK, INTERRUPTS)  # the merge must not stop halfway
        git("merge", "--ff-only", commit)
        undo.pop_all()


@contextmanager
def _work_tree(scratch: Path) -> Iterator[Path]:
    """Check out HEAD separately, which also keeps ignored files out of the packages."""
    source = scratch / "source"
    git("worktree", "add", "--detach", source)
    try:
        yield source
    finally:
        git("worktree", "remove", "--force", source)


if __name__ == "__main__":
    main(prog_name="scripts/release")
