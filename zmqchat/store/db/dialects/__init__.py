"""Database dialects: SQLite, and MySQL or MariaDB."""

from urllib.parse import urlsplit

from playhouse import db_url

from zmqchat.config.database_url import SCHEMES
from zmqchat.config.environment import DB_PASSWORD_VARIABLE, read_secret_variable
from zmqchat.errors import StartError
from zmqchat.store.db.dialects.base import Dialect


def dialect_from_url(url: str) -> Dialect:
    """Return the dialect of a database URL such as ``sqlite:////var/lib/zmqchat/zmqchat.db``.

    A server's password is read from the environment, which keeps it out of the configuration file.
    """
    scheme = urlsplit(url).scheme
    if scheme == "sqlite":
        from zmqchat.store.db.dialects.sqlite import SqliteDialect  # noqa: PLC0415 - loaded on demand

        return SqliteDialect(**db_url.parse(url))
    if scheme not in SCHEMES:
        raise StartError(f"database {scheme}: expected one of mariadb:, mysql:, sqlite:")
    try:
        from zmqchat.store.db.dialects.mysql import MysqlDialect  # noqa: PLC0415 - loaded on demand
    except ImportError as error:
        raise StartError(
            f"a database on a MySQL or MariaDB server needs zmqchat[mysql]: {error}"
        ) from error
    return MysqlDialect(url, read_secret_variable(DB_PASSWORD_VARIABLE) or "")
