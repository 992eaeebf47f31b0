"""Tables for conversations, their messages and their files."""

import peewee

from zmqchat.store.models.base import Table, free_text, no_names

KIND_TEXT = "text"
KIND_FILE = "file"


class ConversationTable(Table):
    """A customer's conversation with the support desk. A *seq* is a message's sequence number."""

    id = peewee.BigAutoField()
    customer = peewee.CharField(64, unique=True)
    last_seq = peewee.BigIntegerField()
    customer_read_seq = peewee.BigIntegerField()
    desk_read_seq = peewee.BigIntegerField()
    updated_at = peewee.BigIntegerField(index=True)
    # The following fields hold the conversation's workflow state; see `cases.Case`.
    is_done = peewee.BooleanField(default=False)
    waiting_since = peewee.BigIntegerField(null=True, index=True)
    assignee = peewee.CharField(64, null=True)
    case_version = peewee.BigIntegerField(default=0)
    entries = peewee.BigIntegerField(default=0)  # the number of case entries
    is_urgent = peewee.BooleanField(default=False)
    waited_since = peewee.BigIntegerField(null=True)  # unused; old rows may have a value
    team = no_names(peewee.CharField(32, null=True, index=True))  # the team may have been deleted
    # A `TeamSource`; null after an import, and in old rows.
    team_source = no_names(peewee.CharField(16, null=True))
    # Copied from the newest stored topic: its label ids, such as ",3,7,", and whether it has ended.
    labels = no_names(peewee.CharField(255, null=True))
    is_topic_ended = peewee.BooleanField(default=False)
    snoozed_at = peewee.BigIntegerField(null=True, index=True)
    snoozed_until = peewee.BigIntegerField(null=True)
    reminder = no_names(peewee.TextField(null=True))
    woken_at = peewee.BigIntegerField(null=True, column_name="back_since")  # when the snooze ended
    promised_until = peewee.BigIntegerField(null=True)  # these two: see `CaseState`
    was_promised_until = peewee.BigIntegerField(null=True)
    typed_at = peewee.BigIntegerField(null=True)  # when an agent was last seen typing
    person_asked_at = peewee.BigIntegerField(default=0)  # see `case_rules.wants_person`
    # Whose turn it is; see `turn_rules`. The first outlasts Done, for a topic that is reopened.
    is_for_person = peewee.BooleanField(default=False)
    person_answered_at = peewee.BigIntegerField(default=0)
    bot = peewee.CharField(64, null=True)
    bot_until = peewee.BigIntegerField(null=True)
    imported_seq = peewee.BigIntegerField(default=0)  # equals ``last_seq`` until a person writes

    class Meta:
        indexes = ((("assignee", "is_done", "updated_at"), False),)


class MessageTable(Table):
    """A stored message; ``audience`` is a `mesh_frames.Audience` value."""

    id = peewee.BigIntegerField(primary_key=True)
    conversation = peewee.ForeignKeyField(ConversationTable, index=False)
    seq = peewee.BigIntegerField()
    author = peewee.CharField(64)
    client_id = no_names(peewee.CharField(64, null=True))
    kind = no_names(peewee.CharField(16))
    audience = peewee.SmallIntegerField()
    sender = peewee.CharField(64)
    receiver = peewee.CharField(64)
    agent = peewee.CharField(64, null=True)
    msg = free_text(peewee.TextField())
    create_time = peewee.BigIntegerField()
    file = free_text(peewee.TextField(null=True))  # a `client_events.File` in JSON
    reply_to = peewee.BigIntegerField(null=True)  # the seq of the quoted message
    version = peewee.SmallIntegerField(default=0)
    edit_time = peewee.BigIntegerField(null=True)
    is_withdrawn = peewee.BooleanField(default=False)
    after_seq = peewee.BigIntegerField(null=True)  # of a scheduled answer; see `Draft`
    is_formatted = peewee.BooleanField(null=True)
    button_count = peewee.SmallIntegerField(default=0)  # see `protocol.buttons`
    wants_person = peewee.BooleanField(default=False)
    is_interim = peewee.BooleanField(default=False)
    is_generated = peewee.BooleanField(default=False)
    is_agent_notice = peewee.BooleanField(default=False)  # interim, but no messenger's template

    class Meta:
        indexes = (
            (("conversation", "seq"), True),
            (("client_id", "conversation", "author"), True),
        )


class MessageEditTable(Table):
    """An edit or withdrawal, with the version and content that it replaced."""

    id = peewee.BigAutoField()
    conversation = peewee.ForeignKeyField(ConversationTable, on_delete="CASCADE")
    message = peewee.ForeignKeyField(MessageTable, index=False, on_delete="CASCADE")
    version = peewee.SmallIntegerField()
    msg = free_text(peewee.TextField())
    file_name = free_text(peewee.CharField(255, null=True))
    at = peewee.BigIntegerField(index=True)

    class Meta:
        indexes = ((("message", "version"), True),)


class ScheduledMessageTable(Table):
    """A scheduled message; see `scheduled`."""

    id = peewee.BigAutoField()
    author = peewee.CharField(64)
    client_id = no_names(peewee.CharField(64))
    sender = peewee.CharField(64)
    receiver = peewee.CharField(64)
    agent = no_names(peewee.CharField(64, null=True))
    msg = free_text(peewee.TextField())
    file = no_names(peewee.CharField(32, null=True))  # the file's key
    # The delivery time, or the expiry time if the message is held until its sender releases it.
    due_at = peewee.BigIntegerField(index=True)
    is_held = peewee.BooleanField()
    node = peewee.BigIntegerField(null=True)  # the responsible node; null once delivery has begun
    reply_to = peewee.BigIntegerField(null=True)
    # The last seq when this was scheduled, or `case_history.ANSWERS_NOTHING`.
    after_seq = peewee.BigIntegerField(null=True)
    written_at = peewee.BigIntegerField(null=True)  # null in some stored rows
    is_formatted = peewee.BooleanField(null=True)
    button_count = peewee.SmallIntegerField(default=0)
    # By a colleague, before it is due. In a notice, this column stores `Draft.start_done`.
    hold_if_answered = peewee.BooleanField(default=False)
    letter = free_text(peewee.TextField(null=True))  # JSON; the e-mail feature delivers such a row
    is_generated = peewee.BooleanField(default=False)

    class Meta:
        indexes = (
            (("author", "client_id"), True),
            (("node", "due_at"), False),
            (("receiver",), False),
        )


class CancelledMessageTable(Table):
    """The last cancellation of a scheduled message's id; see `cancellations`."""

    id = peewee.BigAutoField()
    key = no_names(peewee.CharField(64, unique=True))  # a hash of the author and the client id
    at = peewee.BigIntegerField(index=True)


class FileTable(Table):
    """An uploaded file. ``message`` is set when the file is sent in a message."""

    id = peewee.BigAutoField()
    key = no_names(peewee.CharField(32, unique=True))  # its public id
    conversation = peewee.CharField(64, index=True)  # by name, since its row may not exist yet
    uploader = peewee.CharField(64, index=True)
    name = no_names(peewee.CharField(255))
    type = no_names(peewee.CharField(128))
    bytes = peewee.BigIntegerField(null=True)  # null until the upload is complete
    created_at = peewee.BigIntegerField()
    message = peewee.BigIntegerField(null=True, index=True)
    # The pointer of a file that was moved to the bucket; see `zmqchat.store.objects.steps`.
    object = no_names(peewee.CharField(32, null=True))
    secret = no_names(peewee.CharField(64, null=True))

    class Meta:
        indexes = ((("object", "id"), False),)


class FileObjectTable(Table):
    """An object that a mover has begun to write. Its row stays until the object is pruned."""

    id = peewee.BigAutoField()
    name = no_names(peewee.CharField(32, unique=True))
    bytes = peewee.BigIntegerField()
    created_at = peewee.BigIntegerField()
    unused_since = peewee.BigIntegerField(null=True)


class FileChunkTable(Table):
    """A chunk of a file, small enough to fit in one SQL statement."""

    id = peewee.BigAutoField()
    file = peewee.ForeignKeyField(FileTable, index=False)
    number = peewee.BigIntegerField()  # zero-based
    data = peewee.BlobField()

    class Meta:
        indexes = ((("file", "number"), True),)
