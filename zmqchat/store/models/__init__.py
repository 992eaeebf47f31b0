"""The peewee models of all tables, one module per subject.

Models are not bound to a database: every query binds its own, so that one process can have several
stores. Times are milliseconds since 1970, UTC.

To add a table:

1. Create it in a new script in ``migrations``, with an integer primary key ``id``.
2. Subclass `Table` in a module of this package, and import it from there. Every module is loaded
   with the package, so backups include the table. The names below are only a shortcut.
3. Mark its text columns with `no_names` or `free_text`, unless they hold account names.
4. Declare its personal data, purge rules and datasets; see `zmqchat.store.declarations`.
"""

import importlib
import pkgutil

from zmqchat.store.models.accounts import (
    AUDITOR_DISABLED_AT,
    AuditTable,
    ErasureTable,
    LoginTable,
    SignOutTable,
    UserTable,
)
from zmqchat.store.models.alerts import AlertStepTable, AlertThrottleTable, NotificationTable
from zmqchat.store.models.base import (
    Table,
    columns_with_names,
    fetch_rows,
    free_text_columns,
    table_name,
    tables,
)
from zmqchat.store.models.cluster import NodeTable, SettingTable
from zmqchat.store.models.conversations import (
    KIND_FILE,
    KIND_TEXT,
    CancelledMessageTable,
    ConversationTable,
    FileChunkTable,
    FileTable,
    MessageEditTable,
    MessageTable,
    ScheduledMessageTable,
)
from zmqchat.store.models.desk import (
    AnnouncementTable,
    CaseEntryTable,
    CustomerDetailsTable,
    EndedWaitTable,
    ReplyTranslationTable,
    SavedReplyTable,
)
from zmqchat.store.models.devices import AlertPreferenceTable, DeviceTable, LookingTable
from zmqchat.store.models.factors import FactorTable
from zmqchat.store.models.health import ServiceHealthTable, ServiceNotificationTable
from zmqchat.store.models.outbound import DeliveryStateTable, EventTable, WebhookDeliveryTable
from zmqchat.store.models.search import (
    DetailsWordTable,
    IndexProgressTable,
    NoteWordTable,
    SearchTextTable,
    UserWordTable,
)
from zmqchat.store.models.settings import (
    PictureTable,
    SecretTable,
    ShopSettingTable,
    WidgetLoadTable,
)
from zmqchat.store.models.sso import SsoNonceTable, SsoSessionTable
from zmqchat.store.models.teams import ReadLogTable, TeamMemberTable
from zmqchat.store.models.topics import LabelTable, TopicLabelTable, TopicTable

# `tables` lists only the models that have been imported, and a backup must include them all.
for _module in pkgutil.iter_modules(__path__):
    importlib.import_module(f"{__name__}.{_module.name}")
