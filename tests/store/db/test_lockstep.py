"""Reading for many items together gives the results of reading for each."""

from tests.store.stores import opened
from zmqchat.store.db.lockstep import MAX_TERMS, read_each
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.models import SettingTable

COUNT = MAX_TERMS + 20


@PreparedQuery
def select_keys(value):
    query = SettingTable.select(SettingTable.key, SettingTable.key)  # a name twice
    return query.where(SettingTable.value == value).order_by(SettingTable.id.desc())


@PreparedQuery
def select_values(keys):
    query = SettingTable.select(SettingTable.value).where(SettingTable.key.in_(keys))
    return query + query


def read_one(database, number):
    rows = select_keys(database, f'"Ü?" {number}')
    return rows, rows and select_values(database, [rows[0][0], rows[-1][0]])


def fill(transactions):
    rows = [(f"{n} {key}", f'"Ü?" {n}') for n in range(COUNT) for key in "bca"[: n % 4]]
    with transactions.write():
        fields = [SettingTable.key, SettingTable.value]
        SettingTable.insert_many(rows, fields).execute(transactions.database)


async def test_same_rows_in_the_same_order_with_few_statements(db, monkeypatch):
    numbers = [*range(COUNT), 3]

    def compare(database):
        alone = [read_one(database, number) for number in numbers]
        statements, execute = [], database.execute_sql
        with monkeypatch.context() as patch:
            patch.setattr(database, "execute_sql", lambda *x: statements.append(x) or execute(*x))
            assert read_each(database, read_one, numbers) == alone
        assert [key for key, _ in alone[3][0]] == ["3 a", "3 c", "3 b"]
        return len(statements)

    async with opened(db) as store:
        await store.write(fill)
        assert await store.read(compare) == 3
