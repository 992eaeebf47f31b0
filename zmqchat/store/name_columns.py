"""The columns that may contain account names, which are searched to verify an erasure."""

from __future__ import annotations

import peewee

from zmqchat.store.models import (
    AlertStepTable,
    AlertThrottleTable,
    AnnouncementTable,
    AuditTable,
    CaseEntryTable,
    ConversationTable,
    CustomerDetailsTable,
    DetailsWordTable,
    EndedWaitTable,
    ErasureTable,
    EventTable,
    FileTable,
    LoginTable,
    MessageTable,
    NodeTable,
    NotificationTable,
    PictureTable,
    ReadLogTable,
    ReplyTranslationTable,
    SavedReplyTable,
    ScheduledMessageTable,
    SearchTextTable,
    SecretTable,
    SettingTable,
    ShopSettingTable,
    SignOutTable,
    SiteSightingTable,
    Table,
    TeamMemberTable,
    UserTable,
    UserWordTable,
    WebhookDeliveryTable,
)

# Columns that don't contain account names, though a text may happen to be the same. Display names
# and messages are not account names.
COLUMNS_WITHOUT_NAMES = frozenset(
    {
        CaseEntryTable.kind,
        CaseEntryTable.agent,
        CaseEntryTable.msg,
        CaseEntryTable.client_id,
        CaseEntryTable.team,
        CaseEntryTable.reason,
        EndedWaitTable.site,
        EventTable.receiver,
        EventTable.kind,
        EventTable.target,
        NotificationTable.kind,
        NotificationTable.text,
        AlertStepTable.step,
        AlertThrottleTable.medium,
        AlertThrottleTable.target,
        CustomerDetailsTable.told,
        SavedReplyTable.name,
        SavedReplyTable.en,
        SavedReplyTable.zh,
        MessageTable.client_id,
        MessageTable.kind,
        MessageTable.msg,
        MessageTable.file,
        SearchTextTable.tokens,
        UserWordTable.word,
        DetailsWordTable.word,
        AnnouncementTable.msg,
        AnnouncementTable.audience,
        *(getattr(ScheduledMessageTable, name) for name in ("agent", "client_id", "msg", "file")),
        FileTable.key,
        FileTable.name,
        FileTable.type,
        NodeTable.name,
        NodeTable.http,
        NodeTable.url,
        NodeTable.mesh,
        LoginTable.session,
        SettingTable.key,
        SettingTable.value,
        UserTable.role,
        UserTable.display_name,
        UserTable.password_hash,
        UserTable.link_hash,
        UserTable.email,
        UserTable.picture,
        PictureTable.key,
        PictureTable.type,
        ShopSettingTable.section,
        ShopSettingTable.item,
        ShopSettingTable.value,
        SecretTable.name,
        SecretTable.value,
        SiteSightingTable.site,
        SiteSightingTable.origin,
        WebhookDeliveryTable.receiver,
        WebhookDeliveryTable.kind,
        WebhookDeliveryTable.response,
        ReplyTranslationTable.name,
        ReplyTranslationTable.texts,
        AuditTable.old_values,
        AuditTable.new_values,
        AuditTable.node,
        AuditTable.action,
        ConversationTable.team,
        TeamMemberTable.team,
        ReadLogTable.kind,
        ReadLogTable.detail,
        ErasureTable.name_hash,
        SignOutTable.sign_in,
    }
)


def columns_with_names(model: type[Table]) -> list[peewee.Field]:
    """Return the columns of a table that may contain account names."""
    return [
        field
        for field in model._meta.sorted_fields  # noqa: SLF001 - public in peewee
        if isinstance(field, peewee.CharField | peewee.TextField)
        and field not in COLUMNS_WITHOUT_NAMES
    ]
