"""The configuration files of Dovecot 2.3 and Postfix 3, as templates for `str.format`."""

OWNER_ID = 65534  # the unprivileged user and group that own all mail

DOVECOT = """
base_dir = {root}/run
state_dir = {root}/state
log_path = {root}/dovecot.log
listen = 127.0.0.1
protocols = imap lmtp
ssl_cert = <{root}/ca.pem
ssl_key = <{root}/ca.key
auth_mechanisms = plain login xoauth2
auth_failure_delay = 0
recipient_delimiter = +
mail_location = maildir:~
mail_fsync = never
mail_max_userip_connections = 100
postmaster_address = postmaster@mx.example
passdb {{
  driver = passwd-file
  args = {root}/users/%u
}}
userdb {{
  driver = passwd-file
  args = {root}/users/%u
  default_fields = uid={owner} gid={owner} home={root}/mail/%u
}}
service anvil {{
  chroot =
  # Without this socket, a wrong password does not slow down later sign-ins.
  unix_listener anvil-auth-penalty {{
    mode = 0
  }}
}}
service auth {{
  unix_listener auth-postfix {{
    user = postfix
  }}
}}
service imap-login {{
  chroot =
  service_count = 0
  inet_listener imap {{
    port = {ports.imap}
  }}
  inet_listener imaps {{
    port = {ports.imaps}
  }}
}}
{extra}
"""

POSTFIX_MAIN = """
compatibility_level = 3.6
queue_directory = {root}/queue
data_directory = {root}/data
maillog_file_prefixes = {root}
maillog_file = {root}/postfix.log
myhostname = mx.example
inet_interfaces = 127.0.0.1
inet_protocols = ipv4
mynetworks = 127.0.0.1
mydestination =
alias_maps =
local_recipient_maps =
smtpd_peername_lookup = no
smtp_dns_support_level = disabled
recipient_delimiter = +
message_size_limit = 0
enable_long_queue_ids = yes
# Add no Message-ID or Date to a mail that has none.
local_header_rewrite_clients =

virtual_mailbox_domains = regexp:{{ {{ /[.]example$$/ OK }} }}
virtual_transport = lmtp:unix:{root}/run/lmtp
default_transport = error:5.1.2 this test server relays nothing
relay_transport = $default_transport
smtpd_relay_restrictions = reject_unauth_destination
smtpd_recipient_restrictions = check_recipient_access regexp:{{
  {{ /^refused/ 550 5.1.1 User unknown }}, {{ /^later/ 450 4.2.0 Try again later }} }}

smtpd_tls_security_level = may
smtpd_tls_chain_files = {root}/ca.key {root}/ca.pem
smtpd_sasl_type = dovecot
smtpd_sasl_path = {root}/run/auth-postfix

in_flow_delay = 0
smtpd_error_sleep_time = 0
queue_run_delay = 1s
minimal_backoff_time = 1s
maximal_backoff_time = 1s
service_throttle_time = 1s
transport_retry_time = 1s
lmtp_destination_concurrency_limit = 1
"""

POSTFIX_MASTER = """
127.0.0.1:{ports.smtp} inet n - n - - smtpd
127.0.0.1:{ports.submission} inet n - n - - smtpd
  -o smtpd_sasl_auth_enable=yes -o smtpd_client_restrictions=permit_sasl_authenticated,reject
127.0.0.1:{ports.smtps} inet n - n - - smtpd -o smtpd_tls_wrappermode=yes
  -o smtpd_sasl_auth_enable=yes -o smtpd_client_restrictions=permit_sasl_authenticated,reject
cleanup unix n - n - 0 cleanup
qmgr unix n - n 1 1 qmgr
tlsmgr unix - - n - 1 tlsmgr
rewrite unix - - n - - trivial-rewrite
bounce unix - - n - 0 bounce
defer unix - - n - 0 bounce
trace unix - - n - 0 bounce
error unix - - n - - error
retry unix - - n - - error
lmtp unix - - n - - lmtp
scache unix - - n - 1 scache
proxymap unix - - n - - proxymap
postlog unix-dgram n - n - 1 postlogd
"""
