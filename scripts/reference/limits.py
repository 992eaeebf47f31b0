"""Writes docs/reference/limits.md from the constants that enforce the limits."""

from pathlib import Path

from zmqchat.config import Limits, days_off, formats, open_time, opening_hours, text_file, yaml_file
from zmqchat.config.sections import mailboxes, messengers
from zmqchat.config.sections.limits import DEFAULT_CONVERSATION_BYTES, DEFAULT_MAIL_FILE_BYTES
from zmqchat.features.announcements import queries as announcements
from zmqchat.features.assist import completions, context, discovery, endpoint, sources, translation
from zmqchat.features.email.answers import channel as replies_by_mail
from zmqchat.features.email.answers import letter_size, sent_mails
from zmqchat.features.email.intake import content, storing
from zmqchat.features.email.layout.records import MAX_IMAGES, MAX_LAYOUT_BYTES
from zmqchat.features.email.letters import content as letter_content
from zmqchat.features.email.letters import draft_expiry, drafting, rows, versions
from zmqchat.features.email.mailboxes import posted_mail
from zmqchat.features.email.reading import limits as mail
from zmqchat.features.email.text import sent_texts
from zmqchat.features.first_answers import api as trials
from zmqchat.features.first_answers import attempts, bot, choosing, passages, recent_questions
from zmqchat.features.first_answers import limits as first_answers
from zmqchat.features.help_centre import search as help_search
from zmqchat.features.importing.loading import agents, staging
from zmqchat.features.importing.runs import uploads
from zmqchat.features.importing.sources import request as import_request
from zmqchat.features.importing.sources.archive import decoding, members
from zmqchat.features.importing.sources.mbox import files as mbox
from zmqchat.features.importing.sources.remote import client as remote
from zmqchat.features.importing.sources.tutorial import table as tutorial
from zmqchat.features.labels import queries as labels
from zmqchat.features.messengers.receiving import cleaning, hook_api
from zmqchat.features.messengers.sending import pieces
from zmqchat.features.notices import api as notices_api
from zmqchat.features.orders import items as orders
from zmqchat.features.orders import shop
from zmqchat.features.persons import graph
from zmqchat.features.replies import csv_file, sections, transfer
from zmqchat.features.replies import queries as replies
from zmqchat.features.replies import rules as reply
from zmqchat.features.search import query as search_query
from zmqchat.features.self_service import matcher
from zmqchat.features.statistics import api as statistics
from zmqchat.features.suggestions import examples, learner
from zmqchat.features.suggestions.model import files as model
from zmqchat.features.wechat import notices
from zmqchat.i18n import language_files
from zmqchat.outbound.mail import answer_mail
from zmqchat.protocol import (
    api_channel,
    buttons,
    channels,
    client_events,
    customer_profile,
    customer_record,
    file_types,
    mentions,
    mesh_codec,
    mesh_frames,
    names,
    ngrams,
    tokens,
    web_push,
)
from zmqchat.settings import editing, parsing
from zmqchat.store.accounts import api_tokens, devices, factors, passwords, pictures
from zmqchat.store.cases import case_rules
from zmqchat.store.messages import edits, list_filters, mail_limit
from zmqchat.store.outbound import answer_mails
from zmqchat.timeouts import scaled
from zmqchat.web.api import conversations, desk, messages
from zmqchat.web.api import devices as devices_api
from zmqchat.web.api import pictures as pictures_api
from zmqchat.web.server import http
from zmqchat.web.server.client_stream import MAX_HEADER_LINES

FILE = Path(__file__).parents[2] / "docs/reference/limits.md"

HEADER = """\
<!-- Written by scripts/generate from the constants in the source. -->
# Limits

Input above a limit is rejected with an error, unless its row says otherwise. Limits with a key
can be changed in `nodes.yaml`; the others are fixed. [configuration.md](configuration.md#limits)
has the limits on rates, connections and time, and [rest.md](rest.md) the page sizes.

Sizes in bytes count UTF-8: a Latin letter takes 1 or 2 bytes, a Chinese character 3, and an emoji
4 or more.

Names, titles and other one-line texts cannot contain line breaks, control characters or direction
overrides. A user's or reply's name is rejected for them. In other texts, line breaks become spaces,
and the other characters are removed.
"""

_DEFAULTS = Limits()


def _size(count: int) -> str:
    for unit, size in (("GiB", 2**30), ("MiB", 2**20), ("KiB", 2**10)):
        if count % size == 0:
            return f"{count // size} {unit}"
    return f"{count:,} bytes"


def _chars(count: int) -> str:
    return f"{count:,} characters"


def _days(milliseconds: int) -> str:
    return f"{milliseconds // 86_400_000} days"


SECTIONS = {
    "Messages and files": {
        "text of a message or an edit": f"{_size(_DEFAULTS.message_bytes)}; `limits.message_bytes`"
        " can lower it",
        "edits of a message": f"{edits.MAX_EDITS}, within"
        f" {client_events.EDIT_WINDOW_MS // 60_000} minutes",
        "time until a scheduled message": _days(messages.MAX_DELAY_MS),
        "scheduled messages per customer": f"{_DEFAULTS.customer.scheduled_messages:,}"
        " (`limits.customer.scheduled_messages`)",
        "scheduled messages per agent": f"{_DEFAULTS.agent.scheduled_messages:,}"
        " (`limits.agent.scheduled_messages`)",
        "file": f"{_size(_DEFAULTS.file_bytes)} (`limits.file_bytes`), of a type in `files.types`",
        "file from e-mail, an agent or an import": f"{_size(DEFAULT_MAIL_FILE_BYTES)}"
        " (`limits.mail_file_bytes`), also of [other types](../owners/settings.md#files)",
        "all files of a chat": f"{_size(DEFAULT_CONVERSATION_BYTES)}"
        " (`limits.file_bytes_per_conversation`; if you set it, it applies to every channel)",
        "agents' files in an e-mail or messenger conversation": _size(DEFAULT_CONVERSATION_BYTES)
        + " within 7 days, unless that key is set",
        "e-mail or messenger files of one sender": _size(2 * DEFAULT_CONVERSATION_BYTES)
        + " within 7 days ([`limits.sender_bytes_per_week`]"
        "(../owners/mail-rules.md#storage-per-sender))",
        "file name": f"{_chars(file_types.MAX_FILE_NAME_CHARS)}; a longer one is shortened",
        "files in the e-mail of a chat, together": f"{answer_mail.MAX_ATTACHED_BYTES // 10**6} MB;"
        " further ones are linked",
        "message in an e-mail": f"{_chars(answer_mail.MAX_CHARS)}; a longer one is shortened",
        "buttons of a message": f"{buttons.MAX_BUTTONS} of {_chars(buttons.MAX_LABEL_CHARS)}",
        "comment of a rating": _size(client_events.MAX_RATING_BYTES),
        "announcement": _size(announcements.MAX_BYTES),
    },
    "Incoming e-mail": {
        "opaquely signed mail": f"{_size(mail.MAX_SIGNED_BYTES)}; a larger one stays a file",
        "size of a mail": f"{_size(mail.MAX_MAIL_BYTES)}; a mail above this or one of the next four"
        " limits becomes a placeholder",
        "parts, including those of attached mails": f"{mail.MAX_PARTS}",
        "nesting of parts": f"{mail.MAX_NESTING} levels",
        "headers of a mail or a part": _size(mail.MAX_HEADER_BYTES),
        "parsing one mail": f"{mail.MAX_PARSE_S} seconds of CPU time and"
        f" {_size(mail.MAX_WORKER_BYTES)} of memory",
        "text or HTML": f"{_chars(mail.MAX_BODY_CHARS)}; the rest is only in the original",
        "subject, or a sender's name": f"{_chars(mail.MAX_SUBJECT_CHARS)}; a longer one is"
        " shortened",
        "addresses in a header": f"{mail.MAX_ADDRESSES}; further ones are ignored",
        "ids in `References`": f"{mail.MAX_REFERENCES}; the first and the newest count",
        "layout of a mail": f"{MAX_LAYOUT_BYTES // 1000} kB and {MAX_IMAGES:,} pictures; with more,"
        " the desk shows plain text",
        "Message-ID or Thread-Index": f"{_chars(mail.MAX_ID_CHARS)}; a longer one is ignored",
        "new text": f"{content.MAX_TEXT_MESSAGES} messages; the rest is only in the original",
        "folded or complete text at the desk": f"{_chars(storing.MAX_STORED_CHARS)}; the rest is"
        " only in the original",
        "texts that a reply is compared with": f"{mail.MAX_COMPARED_MESSAGES} messages and the"
        f" sender's last {mail.MAX_COMPARED_MAILS} mails, {_chars(mail.MAX_COMPARED_CHARS)} of"
        f" each and {_chars(sent_texts.MAX_CHARS)} in all; the rest counts as unknown",
        "body of a posted mail": _size(posted_mail.MAX_POSTED_BYTES),
        "fields of its form": f"{posted_mail.MAX_FORM_FIELDS}",
    },
    "Mailboxes and replies": {
        "mailboxes": f"{mailboxes.MAX_MAILBOXES}",
        "user name or folder of a mailbox": _chars(mailboxes.MAX_LINE_CHARS),
        "files in a letter": f"{letter_size.MAX_FILES}",
        "their size together": _size(replies_by_mail.MAX_FILE_BYTES),
        "drafts of letters per agent": f"{drafting.MAX_DRAFTS}",
        "drafts at which a token can add no more": f"{drafting.MAX_DRAFTS_FOR_TOKENS}",
        "text or forwarded text of a draft": _chars(letter_content.MAX_TEXT_CHARS),
        "its subject, or one recipient": _chars(letter_content.MAX_LINE_CHARS),
        "items in each of its lists": f"{letter_content.MAX_ITEMS:,}",
        "versions that one change replaces": f"{versions.MAX_REPLACED}",
        "an unchanged draft": f"kept for {draft_expiry.DRAFT_DAYS} days",
        "the id of a discarded draft": f"remembered for {draft_expiry.ENDED_DAYS} days",
        "colleagues' drafts": f"the newest {rows.MAX_LISTED_AUTHORS:,} are shown",
        "subject of a new e-mail": _chars(mail.MAX_SUBJECT_CHARS),
        "addresses in copy": f"{channels.MAX_COPIES}",
        "age of an e-mail whose bounce names only the recipient": (
            f"{_days(sent_mails.BOUNCE_WINDOW_MS)}; an older one is not marked as failed"
        ),
        "file in a reply": _size(replies_by_mail.MAX_FILE_BYTES),
        "replies to one address": f"{mail_limit.MAX_PER_HOUR} per hour, and"
        f" {mail_limit.MAX_AUTOMATIC_PER_DAY} automatic ones per day; further ones fail",
        "automatic e-mails from the chat": f"{mail_limit.MAX_AUTOMATIC_PER_DAY} per day to an"
        " unverified address; further ones are [withheld](outgoing-mail.md#unread-chat-answers)",
        "further addresses that get an unread chat answer": f"{answer_mails.MAX_FURTHER_ADDRESSES}",
    },
    "Messengers": {
        "accounts": f"{messengers.MAX_MESSENGERS}",
        "option or secret of an account": _chars(messengers.MAX_VALUE_CHARS),
        "webhook request": f"{_size(hook_api.MAX_HOOK_BYTES)}; from WeChat"
        f" {_size(notices.MAX_NOTICE_BYTES)}",
        "id of a customer or message": f"{_chars(cleaning.MAX_ID_CHARS)}; an update with a longer"
        " one is ignored and logged",
        "incoming message": f"{_chars(cleaning.MAX_TEXT_CHARS)} and {cleaning.MAX_FILES} files;"
        " a note replaces the rest",
        "parts of a long answer": f"{pieces.MAX_PARTS}, or the remaining quota",
        "WhatsApp templates per customer": f"one in {_days(case_rules.TEMPLATE_SNOOZE_MS)}, unless"
        " the customer replies or it fails",
    },
    "The API channel": {
        "id of a customer or message": _chars(api_channel.MAX_ID_CHARS),
        "customer's detail, or file name": _chars(api_channel.MAX_DETAIL_CHARS),
        "text": _size(client_events.MAX_MESSAGE_BYTES),
        "request": f"{api_channel.MAX_BATCH_MESSAGES} messages and {api_channel.MAX_FILES} files",
        "its body": f"`limits.file_bytes` in Base64, plus {_size(http.MAX_MESSAGE_BODY_BYTES)}",
    },
    "The desk": {
        "linked conversations of one person": f"{graph.MAX_CONVERSATIONS}; all threads of an"
        " address count as one",
        "note, also with a handover": "as a message's text",
        "reminder of a snooze": _chars(desk.MAX_REMINDER_CHARS),
        "mentions in a note": f"{mentions.MAX_MENTIONS}; further ones notify no one",
        "conversations of one *Write to all*": f"{notices_api.MAX_CONVERSATIONS}",
        "labels": f"{labels.MAX_LABELS}",
        "labels of a topic": f"{labels.MAX_PER_TOPIC}",
        "name of a label": _chars(labels.MAX_CHARS),
        "snooze": _days(case_rules.MAX_SNOOZE_MS),
        "time until a deadline": f"{_days(open_time.HORIZON_MS)}; a later one is capped",
        "conversations named in a request for a list": f"{conversations.MAX_NAMED_CONVERSATIONS}",
        "filters in a request for a list": f"{list_filters.MAX_FILTERS}",
        "search for messages": _chars(ngrams.MAX_CHARS),
        "search for conversations": f"{_chars(search_query.MAX_TEXT_CHARS)} including an address;"
        f" {search_query.MAX_MATCHES} matches and {search_query.MAX_ROWS} rows per response",
        "range of a report": f"{statistics.MAX_DAYS:,} days",
        "conversations skipped in the list behind a figure": f"{statistics.MAX_OFFSET:,}",
    },
    "Replies and articles": {
        "saved replies": f"{replies.MAX_REPLIES:,}, with {_size(replies.MAX_TOTAL_BYTES)} in all",
        "languages of a reply": f"{reply.MAX_LANGUAGES}",
        "text": f"{_chars(reply.MAX_TEXT_CHARS)} per language, and"
        f" {_size(reply.MAX_REPLY_BYTES)} per reply",
        "title of a reply or a section": _chars(reply.MAX_TITLE_CHARS),
        "address of an article": f"{_chars(reply.MAX_SLUG_CHARS)}; a longer one is shortened",
        "earlier addresses that still lead to it": f"{reply.MAX_FORMER_SLUGS}",
        "sites of an article": f"{reply.MAX_SITES}",
        "sections": f"{sections.MAX_SECTIONS}",
        "pictures in all replies": f"{replies.MAX_PICTURES} of {_size(reply.MAX_PICTURE_BYTES)};"
        " the editor scales them down",
        "typed questions of a reply": f"{reply.MAX_QUESTIONS} of"
        f" {_chars(reply.MAX_QUESTION_CHARS)}",
        "learned questions": f"{examples.MAX_EXAMPLES:,}; the oldest are deleted",
        "past messages that the model learns from": f"the newest {learner.HISTORY_MESSAGES:,}",
        "text that the model reads": f"{model.MAX_TOKENS} word pieces; the rest is ignored",
        "CSV file": f"{_size(csv_file.MAX_CSV_BYTES)}, {csv_file.MAX_CSV_ROWS:,} rows and"
        f" {csv_file.MAX_CSV_COLUMNS} columns",
        "search in the help centre": f"{_chars(help_search.MAX_QUERY_CHARS)} and"
        f" {help_search.MAX_RESULTS} results; it counts as {1 + help_search.SEARCH_COST} requests."
        " The pages search the start of a longer text",
        "such searches by meaning": f"{help_search.MODEL_SEARCHES_PER_S} per second on a node;"
        " further ones compare only words",
        "a customer's requests for offered articles": f"{matcher.REQUESTS_PER_MIN} per minute",
        "message that a helpful article closes": f"one clause of {matcher.MAX_CLAUSE_BYTES} bytes;"
        " with more, the customer keeps waiting",
    },
    "Accounts and customers": {
        "user name, display name, name of a saved reply, client id": _chars(names.MAX_NAME_CHARS),
        "password": f"{passwords.MIN_PASSWORD_CHARS} to {_chars(passwords.MAX_PASSWORD_CHARS)}",
        "e-mail address": _chars(customer_profile.MAX_EMAIL_CHARS),
        "second factors per team member": f"{factors.MAX_FACTORS}",
        "tokens with scopes per account": f"{api_tokens.MAX_TOKENS}",
        "devices per team member": f"{devices.MAX_DEVICES}; a further one signs out an old one",
        "URL of a push subscription": _chars(web_push.MAX_ENDPOINT_CHARS),
        "address in the QR code for a phone": _chars(devices_api.MAX_ORIGIN_CHARS),
        "pause of alerts": _days(devices_api.MAX_PAUSE_MS),
        "logo or profile picture": f"{_size(pictures_api.MAX_PICTURE_BYTES)}; the pages scale it"
        " down",
        "uploaded pictures per team member": f"{pictures.MAX_PER_UPLOADER}",
        "site's identity token": _chars(tokens.MAX_SITE_TOKEN_CHARS),
        "custom fields per customer": f"{customer_profile.MAX_FIELDS}; further ones are ignored"
        " and reported, as are invalid ones",
        "fields from the back end per customer": f"{customer_profile.MAX_FIELDS}",
        "note about a customer": _chars(customer_record.MAX_NOTE_CHARS),
        "name of a custom field": _chars(customer_profile.MAX_FIELD_NAME_CHARS),
        "value of a custom field": _chars(customer_profile.MAX_FIELD_CHARS),
        "title of the customer's page": f"{_chars(customer_profile.MAX_TITLE_CHARS)}; the chat"
        " shortens it",
        "URL of the customer's page": f"{_chars(customer_profile.MAX_ADDRESS_CHARS)}; the chat"
        " shortens it",
    },
    "Assist and orders": {
        "text to translate": f"{_chars(translation.MAX_TEXT_CHARS)}, in up to"
        f" {translation.MAX_PARTS} requests to the model",
        "prompt and output together": f"about {discovery.PROMPT_WORDS[-1]:,} tokens, or less if"
        " **Save and test** finds a lower limit",
        "messages for a draft or summary": f"the last {context.MAX_MESSAGES}, or as many as fit",
        "replies for a draft": f"the best {sources.MAX_SOURCES}, or as many as fit",
        "response of the model": f"{_size(completions.MAX_RESPONSE_BYTES)}, with a text of"
        f" {_chars(completions.MAX_OUTPUT_CHARS)}, within `assist.timeout_s`",
        "concurrent Assist actions per node": f"{endpoint.MAX_ACTIONS_PER_NODE}, and"
        f" {endpoint.MAX_ACTIONS_PER_AGENT} per agent",
        "Assist actions per day": "`assist.daily_limit`",
        "response of the shop": _size(shop.MAX_RESPONSE_BYTES),
        "orders in it": f"{orders.MAX_ITEMS} with {orders.MAX_FIELDS} fields each; further ones are"
        " left out",
        "title or label of an order": f"{_chars(orders.MAX_LABEL_CHARS)}; the node shortens it",
        "value in an order": f"{_chars(orders.MAX_VALUE_CHARS)}; the node shortens it",
        "link in an order": f"{_chars(orders.MAX_URL_CHARS)}; a longer one is left out",
        "concurrent order lookups per node": f"{shop.MAX_CONCURRENT}",
    },
    "First answers": {
        "passage": f"{_size(passages.MAX_PASSAGE_BYTES)}; of a longer one, the customer gets the"
        " article's link",
        "question": f"{_chars(choosing.MAX_QUESTION_CHARS)}; a longer one goes to a person",
        "first answers per topic": f"{attempts.MAX_ANSWERS}, within its first"
        f" {attempts.MAX_MESSAGES} messages",
        "wait for the model": f"{bot.TIMEOUT_S / scaled(1):.0f} s, and"
        f" {trials.TRIAL_TIMEOUT_S:.0f} s in a trial; at most `assist.timeout_s`",
        "unread answer": f"{attempts.UNREAD_MS // 60_000} minutes; then the customer waits again",
        "customers' questions per day": "until four fifths of `assist.daily_limit` are used",
        "customers' questions per hour": "a quarter of `assist.daily_limit`",
        "questions of one customer": f"{first_answers.REQUESTS_PER_CUSTOMER} in 24 hours",
        "errors in a row": f"{first_answers.ERRORS_BEFORE_PAUSE}; then people answer for"
        f" {first_answers.PAUSE_MS // 60_000} minutes",
        "concurrent questions per node": f"{endpoint.MAX_ACTIONS_PER_CHARGE}; further ones go to a"
        " person",
        "chats for a trial": f"{recent_questions.MAX_QUESTIONS}, from the newest"
        f" {recent_questions.MAX_CHATS} chats among {recent_questions.MAX_CONVERSATIONS:,}"
        " conversations",
    },
    "Imports": {
        "uploads in the browser": f"{import_request.MAX_UPLOADS} files, and"
        f" {_size(uploads.MAX_UPLOAD_BYTES)} per node",
        "unpacked archive": f"{_size(members.BASE_EXPANDED_BYTES)} plus {members.MAX_EXPANSION}"
        " times the size of the ZIP file",
        "its list of files": _size(members.MAX_DIRECTORY_BYTES),
        "a record in it": _size(decoding.MAX_LINE_BYTES),
        "one customer": f"{staging.MAX_RECORDS:,} records and {staging.MAX_TOPICS:,} topics",
        "agents": f"{agents.MAX_AGENTS:,}; the texts of further ones count as the desk's",
        "mbox files": f"{mbox.MAX_FILES:,}; each mail has the limits of incoming e-mail",
        "addresses of the shop": f"{import_request.MAX_ADDRESSES}",
        "value in the tutorial's table": f"{_chars(tutorial.MAX_VALUE_CHARS)}; a longer one is"
        " shortened",
        "token": _chars(import_request.MAX_TOKEN_CHARS),
        "response of Chatwoot or Intercom": f"{_size(remote.MAX_RESPONSE_BYTES)}; its conversation"
        " is skipped and reported",
    },
    "Files and settings": {
        "`nodes.yaml`, a secret file": _size(text_file.MAX_FILE_BYTES),
        "imported settings file": _size(transfer.MAX_SETTINGS_BYTES),
        "keys and values in a YAML file": f"{yaml_file.MAX_VALUES:,}, or two per line up to"
        f" {4 * yaml_file.MAX_VALUES:,}; an alias counts as a copy",
        "nesting in a YAML file": f"{yaml_file.MAX_DEPTH} levels",
        "language file": _size(language_files.MAX_FILE_BYTES),
        "node ids in a cluster (tested with 16 nodes)": f"{mesh_frames.MAX_NODE:,}",
        "sites, teams, webhooks and group chats together": f"{editing.MAX_LIST_CARDS}; `nodes.yaml`"
        " can have more",
        "entries of a list, or languages of a text": f"{parsing.MAX_ITEMS}; `nodes.yaml` can have"
        " more",
        "URL of a privacy notice": _chars(formats.MAX_LINK_CHARS),
        "name of a chat, team, group chat or sender": _chars(formats.MAX_TITLE_CHARS),
        "greeting, or another text in the settings": _chars(formats.MAX_TEXT_CHARS),
        "suggested questions per language": f"{formats.MAX_QUESTIONS} of"
        f" {_chars(formats.MAX_QUESTION_CHARS)}",
        "stored address of a site or mail server": _chars(parsing.MAX_ADDRESS_CHARS),
        "other stored URL, or page rule": _chars(formats.MAX_TEXT_CHARS),
        "range of days off": f"{days_off.MAX_RANGE_DAYS} days; if stored, each is a list entry",
        "next opening that customers see": f"{opening_hours.MAX_LOOKAHEAD_DAYS} days ahead;"
        " a later one is not shown",
    },
    "Requests": {
        "request headers": f"{_size(http.MAX_HEADER_BYTES)} in {MAX_HEADER_LINES} lines",
        "query arguments": f"{http.MAX_ARGUMENTS}",
        "JSON body": _size(http.MAX_BODY_BYTES),
        "JSON body with a message or a saved reply": _size(http.MAX_MESSAGE_BODY_BYTES),
        "JSON body with a letter": _size(http.MAX_LETTER_BODY_BYTES),
        "WebSocket message": _size(mesh_codec.MAX_FRAME_BYTES),
    },
}


def text() -> str:
    """Return the expected content of the file."""
    tables = (
        f"## {title}\n\n| Input | Limit |\n|---|---|\n"
        + "".join(f"| {name} | {limit} |\n" for name, limit in rows.items())
        for title, rows in SECTIONS.items()
    )
    return "\n".join([HEADER, *tables])
