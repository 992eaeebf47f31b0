"""`zmqchat import`: imports the history of another system, or an archive."""

import contextlib
import functools
import sys
import tempfile
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click
import msgspec

from zmqchat.cli.common import (
    ERROR,
    INTERRUPTED,
    SUCCESS,
    config_option,
    load_config,
    open_database,
    write_json,
)
from zmqchat.cli.progress import Progress
from zmqchat.cli.terminal import echo
from zmqchat.config import Config, sqlite_path
from zmqchat.config.database_url import is_server_url
from zmqchat.config.environment import read_secret_variable
from zmqchat.config.text_file import decode, read_limited
from zmqchat.errors import Refused

if TYPE_CHECKING:
    from zmqchat.features.importing.runs.job import ImportJob
    from zmqchat.features.importing.runs.state import ImportRun
    from zmqchat.features.importing.sources.request import ImportRequest, SourceAccess

_Fields = dict[str, Any]
_SourceOptions = tuple[_Fields, _Fields]  # for `ImportRequest` and `SourceAccess`

_EXISTING_PATH = click.Path(exists=True)
_SECRET_FILE = click.Path(exists=True, dir_okay=False, path_type=Path)
_token_option = click.option(
    "--token-file",
    type=_SECRET_FILE,
    help="File with the access token; by default ZMQCHAT_IMPORT_TOKEN, or a prompt.",
)
_internal_option = click.option(
    "--allow-internal",
    is_flag=True,
    help="Allow a --url on this machine or in a private network.",
)


@click.group("import")
def import_commands() -> None:
    """Import conversations from another system or an archive.

    Nodes can keep running, and nothing is sent to customers. Repeat a command to continue an
    interrupted import, or to add what is new.
    """


def _source_command(read_options: Callable[..., _SourceOptions]) -> click.Command:
    """Make the command that imports from the source after which ``read_options`` is named."""

    @import_commands.command()
    @config_option
    @click.option("--dry-run", is_flag=True, help="Only report what would be imported.")
    @click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
    @click.option(
        "--site",
        metavar="NAME",
        hidden=read_options.__name__ not in ("chatwoot", "intercom"),  # the others refuse it
        help="Import each contact that has a user id as that user of the site NAME.",
    )
    @functools.wraps(read_options)
    def command(
        file: Path | None, dry_run: bool, as_json: bool, site: str | None, **options: Any
    ) -> int:
        if site == "":
            raise click.BadParameter("it is empty", param_hint="--site")
        config = load_config(file, may_be_new=True)
        fields, access = read_options(**options)
        fields |= {"source": read_options.__name__, "dryRun": dry_run, "site": site or ""}
        parsed = _parse(fields, access)
        with _choose_database(config, dry_run=dry_run) as url:
            job = _begin(msgspec.structs.replace(config, database=url), *parsed)
            return _print_result(_execute(job), as_json=as_json)

    return command


@_source_command
@click.argument("path", metavar="FILE", type=_EXISTING_PATH)
def archive(path: str) -> _SourceOptions:
    """Import an archive of zmqchat export --all.

    FILE is the ZIP file, or its unpacked folder.
    """
    return {}, {"paths": [path]}


@_source_command
@click.argument("url", metavar="DATABASE_URL")
@click.option(
    "--table",
    default="chat_msg",
    show_default=True,
    metavar="NAME",
    help="Table with the messages.",
)
@click.option(
    "--time-zone",
    default="UTC",
    show_default=True,
    metavar="ZONE",
    help="Time zone of the table's times, such as Asia/Shanghai.",
)
@click.option(
    "--password-file",
    type=_SECRET_FILE,
    help="File with the server's password; by default ZMQCHAT_IMPORT_PASSWORD, or a prompt.",
)
def tutorial(url: str, table: str, time_zone: str, password_file: Path | None) -> _SourceOptions:
    """Import the message table of the original tutorial system.

    DATABASE_URL is mysql://USER@HOST/NAME or sqlite:///FILE.
    """
    if not url:
        raise click.BadParameter("it is empty", param_hint="DATABASE_URL")
    password = _read_secret("password", password_file) if is_server_url(url) else ""
    return {"table": table, "timeZone": time_zone, "token": password}, {"url": url}


@_source_command
@click.option("--url", required=True, metavar="URL", help="Address at which you open Chatwoot.")
@click.option(
    "--account",
    type=click.IntRange(min=1),
    metavar="ID",
    help="Number of the account, if the token has several and the URL names none.",
)
@_token_option
@_internal_option
def chatwoot(
    url: str, account: int | None, token_file: Path | None, allow_internal: bool
) -> _SourceOptions:
    """Import a Chatwoot account through its API."""
    fields = {"url": url, "account": account, "token": _read_token(token_file)}
    return fields, {"allow_internal": allow_internal}


@_source_command
@click.option(
    "--region",
    type=click.Choice(["us", "eu", "au"]),
    default="us",
    show_default=True,
    help="Region that hosts the workspace.",
)
@click.option("--url", default="", metavar="URL", help="Replaces the region's API, as for a relay.")
@_token_option
@_internal_option
def intercom(
    region: str, url: str, token_file: Path | None, allow_internal: bool
) -> _SourceOptions:
    """Import an Intercom workspace through its API."""
    fields = {"region": region, "token": _read_token(token_file)}
    return fields, {"url": url, "allow_internal": allow_internal}


@_source_command
@click.argument("paths", metavar="FILE...", nargs=-1, required=True, type=_EXISTING_PATH)
@click.option(
    "--address",
    "addresses",
    multiple=True,
    metavar="ADDRESS",
    help="An address of your team, or @DOMAIN; can be repeated. Guessed by default.",
)
def mbox(paths: tuple[str, ...], addresses: tuple[str, ...]) -> _SourceOptions:
    """Import a support mailbox from mbox files.

    FILE... are the files or folders with both the received and the sent mail.
    """
    return {"addresses": addresses}, {"paths": list(paths)}


def _read_secret(noun: str, file: Path | None) -> str:
    """Secrets are never arguments, which other users of the machine can see."""
    if file is not None:
        try:
            return decode(read_limited(file)).rstrip("\r\n")
        except ValueError as error:
            raise click.ClickException(f"{file}: {error}") from None
    secret = read_secret_variable(f"ZMQCHAT_IMPORT_{noun.upper()}")
    if secret is None and sys.stdin.isatty():
        secret = click.prompt(noun.title(), "", hide_input=True, show_default=False, err=True)
    return secret or ""


def _read_token(file: Path | None) -> str:
    if token := _read_secret("token", file).strip():
        return token
    raise click.UsageError(
        "no access token; set ZMQCHAT_IMPORT_TOKEN or use --token-file", click.get_current_context()
    )


def _parse(request_fields: _Fields, access_fields: _Fields) -> tuple[ImportRequest, SourceAccess]:
    from zmqchat.features.importing.sources.request import (
        ImportRequest,
        SourceAccess,
        check_request,
    )

    access = SourceAccess(**access_fields)
    try:
        request = msgspec.convert(request_fields, ImportRequest)
        check_request(request, access)
    except (msgspec.ValidationError, Refused) as error:
        raise click.UsageError(str(error), click.get_current_context()) from None
    return request, access


@contextlib.contextmanager
def _choose_database(config: Config, *, dry_run: bool) -> Iterator[str]:
    """Yield the database's URL. A dry run uses a temporary file instead of a missing one."""
    path = sqlite_path(config.database)
    if dry_run and path and not Path(path).exists():
        echo(f"note: the import would create the new database {path}", err=True)
        with tempfile.TemporaryDirectory(prefix="zmqchat-") as folder:
            yield f"sqlite:///{folder}/dry-run.db"
    else:
        yield config.database


def _begin(config: Config, request: ImportRequest, access: SourceAccess) -> ImportJob:
    from zmqchat.features.importing.runs import state
    from zmqchat.features.importing.runs.job import ImportJob
    from zmqchat.settings import merging
    from zmqchat.store.db.transactions import OPERATOR
    from zmqchat.store.settings import setup

    if (path := sqlite_path(config.database)) and not Path(path).exists():
        _check_site(request, config)  # before the database is created
    is_temporary = request.dry_run and sqlite_path(config.database) is not None  # if it is new
    with open_database(config, may_create=True, is_quiet=is_temporary) as transactions:
        if config.auth.mode == "accounts":
            config = merging.read_settings(transactions, config).config
        _check_site(request, config)
        if not request.dry_run:
            setup.preserve_first_start(transactions)
        return ImportJob(
            state.begin(transactions, request, OPERATOR), request, access, config, OPERATOR
        )


def _check_site(request: ImportRequest, config: Config) -> None:
    from zmqchat.features.importing.sources.request import check_site

    try:
        check_site(request, [site.name for site in config.auth.sites])
    except Refused as error:
        raise click.UsageError(str(error), click.get_current_context()) from None


def _execute(job: ImportJob) -> ImportRun:
    from zmqchat.features.importing.runs.execution import execute
    from zmqchat.features.importing.runs.report_text import describe_progress

    with Progress() as progress:
        return execute(job, lambda report: progress(describe_progress(report)))


def _print_result(run: ImportRun, *, as_json: bool) -> int:
    from zmqchat.features.importing.runs.report_text import describe_report
    from zmqchat.features.importing.runs.state import RunState

    is_done, is_dry = run.state is RunState.DONE, run.request.dry_run
    if as_json:
        write_json({"state": run.state, "error": run.error, **msgspec.to_builtins(run.report)})
    elif is_done:
        echo("\n".join(describe_report(run.report)))
        if is_dry:
            echo("This was a dry run. To import, repeat the command without --dry-run.")
    if is_done:
        return SUCCESS
    echo(f"zmqchat: {run.error or 'the import was stopped'}", err=True)
    if run.report.added.messages and not is_dry:
        echo("zmqchat: the imported data remains; repeat the command to continue", err=True)
    return ERROR if run.state is RunState.FAILED else INTERRUPTED
