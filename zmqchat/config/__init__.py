"""Loads the configuration file nodes.yaml into validated, immutable values.

`schema` and `limits` define the keys, `formats` validates single values, and `rules` validates
combinations of values.
"""

from zmqchat.config.environment import KEYS_VARIABLE, NODE_VARIABLE, SECRET_VARIABLE
from zmqchat.config.formats import parse_address, sqlite_path
from zmqchat.config.loading import add_node, default_config, default_log, load
from zmqchat.config.printing import as_json, as_yaml, default_yaml, shared_hashes, starter_yaml
from zmqchat.config.rules import (
    check_endpoint,
    check_open_mode,
    find_forwarder,
    find_node,
)
from zmqchat.config.schema import Config
from zmqchat.config.secrets import (
    append_key,
    check_files,
    check_secrets,
    fingerprint,
    new_key,
    read_cluster_secret,
    read_group_chat_secrets,
    read_site_secrets,
    read_webhook_secrets,
    resolve_mesh_keys,
)
from zmqchat.config.sections.alerts import Alerts
from zmqchat.config.sections.auth import Auth, SessionRules
from zmqchat.config.sections.data import Files, Retention
from zmqchat.config.sections.desk import AutoClose, DeskConfig
from zmqchat.config.sections.group_chats import GroupChatConfig
from zmqchat.config.sections.limits import AgentLimits, CustomerLimits, Limits
from zmqchat.config.sections.log import Log
from zmqchat.config.sections.mailboxes import MailboxConfig
from zmqchat.config.sections.messengers import MessengerConfig
from zmqchat.config.sections.network import Forwarder, Mesh, Node, Tls
from zmqchat.config.sections.outbound import Mail, OutgoingProxy, Webhook
from zmqchat.config.sections.sites import Appearance, ContactForm, Site
from zmqchat.config.sections.support import Hours
from zmqchat.config.sections.teams import ReadLog, Routing, TeamConfig
