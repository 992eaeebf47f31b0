# Alert rules for Prometheus, which scrapes all nodes as the job zmqchat. Each says what to do.
groups:
  - name: zmqchat
    rules:
      - alert: ZmqchatNodeSilent
        expr: up{job="zmqchat"} == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "Its clients have moved to other nodes. Run zmqchat status, check the end of the node's log, and start it again."
      - alert: ZmqchatNotStored
        expr: zmqchat_writes_waiting > 0 and rate(zmqchat_commits_total[2m]) == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} stores no messages"
          description: "The database accepts no writes, and messages wait in the node. Run zmqchat db status, and look for a full disk or an unreachable server."
      - alert: ZmqchatNotReady
        expr: zmqchat_ready == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} accepts no clients: its check {{ $labels.check }} fails"
          description: "/readyz on the node shows the cause. If it is the database, run zmqchat db status and check its server; new messages wait in the nodes."
      # The node has already waited for 20 s.
      - alert: ZmqchatDatabaseProblem
        expr: zmqchat_database_problem == 1
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "Database {{ $labels.cause }} of {{ $labels.instance }} keep failing"
          description: "zmqchat status shows the error. Look for a full, read-only server, or a changed password. Open chats may still work, until the server restarts."
      - alert: ZmqchatForwarderLost
        expr: zmqchat_forwarder_up == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} is not connected to {{ $labels.forwarder }}"
          description: "Start the forwarder again. If only some nodes have lost it, check the network and the mesh keys."
      - alert: ZmqchatMeshSplit
        expr: zmqchat_mesh_peers < scalar(count(up{job="zmqchat"} == 1)) - 1
        for: 2m
        labels: {severity: page}
        annotations:
          summary: "{{ $labels.instance }} does not receive from all other nodes"
          description: "Messages between them go through the database and take a second. zmqchat status lists the broken links: check the network, the mesh keys and the forwarders."
      - alert: ZmqchatBusy
        expr: zmqchat_event_loop_lag_seconds > 0.25
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} has an event loop lag of {{ $value | humanizeDuration }}"
          description: "The node or its machine is overloaded. Check the CPU load and zmqchat_limited_total; add a node."
      - alert: ZmqchatSlowCommits
        expr: histogram_quantile(0.95, rate(zmqchat_commit_seconds_bucket[5m])) > 0.5
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Commits of {{ $labels.instance }} take {{ $value | humanizeDuration }}"
          description: "The disk or the database server is slow. Check its load, and whether a backup is running."
      - alert: ZmqchatSlowMessages
        expr: histogram_quantile(0.95, rate(zmqchat_delivery_seconds_bucket[5m])) > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "Messages on {{ $labels.instance }} take {{ $value | humanizeDuration }}"
          description: "If commits are slow as well, check the database. If not, the node is busy: add another one."
      - alert: ZmqchatRefusedMessages
        expr: increase(zmqchat_messages_total{result="not_stored"}[15m]) > 0
        labels: {severity: ticket}
        annotations:
          summary: "The database permanently rejected messages from {{ $labels.instance }}"
          description: "The node's log has a traceback for each. Their senders were notified."
      # By route, so that requests for static files cannot hide a broken one. Probes answer 503 on purpose.
      - alert: ZmqchatHttpErrors
        expr: >-
          sum by (instance, route) (rate(zmqchat_http_request_seconds_count{status="5xx", route!~"/readyz|/api/socket-check"}[5m]))
          / sum by (instance, route) (rate(zmqchat_http_request_seconds_count[5m])) > 0.05
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests for {{ $labels.route }} fail on {{ $labels.instance }}"
          description: "Look for tracebacks in the node's log. Without any, the node or the database is overloaded or unavailable: run zmqchat doctor."
      - alert: ZmqchatTwoVersions
        expr: count(count by (version) (zmqchat_build_info)) > 1
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "Nodes of different versions have run for an hour"
          description: "An upgrade was not finished. zmqchat status shows which nodes to restart."
      # All nodes report the same values for the next rules, so max() yields one alert. The nodes have
      # already waited for a minute, and max_over_time() bridges the restart of a single node.
      - alert: ZmqchatServiceProblem
        expr: max by (kind, service) (max_over_time(zmqchat_service_problem{kind!~"disk|node_disk|database_members|backup|tls"}[1m])) == 1
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.service }} is failing, behind or slow"
          description: "zmqchat doctor shows the cause, and what to do. Events and e-mails to customers are retried for a day, alerts for 15 minutes."
      - alert: ZmqchatDatabaseMemberMissing
        expr: max(max_over_time(zmqchat_service_problem{kind="database_members"}[1m])) == 1
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "A member of the database cluster is missing"
          description: "Another failure can stop the chat. Run zmqchat doctor, and start the missing database server."
      - alert: ZmqchatNodeDiskLow
        expr: max by (service) (max_over_time(zmqchat_service_problem{kind="node_disk"}[1m])) == 1
        labels: {severity: ticket}
        annotations:
          summary: "The {{ $labels.service }} is running out"
          description: "zmqchat status names the folder. Enlarge its disk, or free up space on it."
      - alert: ZmqchatDiskLow
        expr: max(max_over_time(zmqchat_service_problem{kind="disk"}[1m])) == 1
        labels: {severity: ticket}
        annotations:
          summary: "The disk of the database is running out of space"
          description: "Enlarge the disk. Or see what takes the space with zmqchat db status, and delete old files with zmqchat purge --files-only."
      - alert: ZmqchatDiskFull
        expr: min(zmqchat_disk_free_bytes) < max(zmqchat_disk_reserved_bytes)
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "Only {{ $value | humanize }}B are left for the database"
          description: "Uploads are rejected, and incoming mail and messenger files wait. Free up space now, before messages cannot be stored either."
      - alert: ZmqchatBackupMissing
        expr: max by (service) (max_over_time(zmqchat_service_problem{kind="backup"}[1m])) == 1
        labels: {severity: ticket}
        annotations:
          summary: "The {{ $labels.service }} has failed or is overdue"
          description: "Run zmqchat server backup, which shows any error, and systemctl status zmqchat-backup.timer."
      - alert: ZmqchatQueueOld
        expr: max by (kind, service) (max_over_time(zmqchat_service_queue_age_seconds[1m])) > 600
        labels: {severity: ticket}
        annotations:
          summary: "An item for {{ $labels.service }} has been undelivered for {{ $value | humanizeDuration }}"
          description: "Run zmqchat doctor. Items that cannot be delivered are discarded: events and e-mails to customers after a day, alerts after 15 minutes."
      - alert: ZmqchatCustomersWait
        expr: max(zmqchat_longest_wait_seconds) > 900 and max(zmqchat_desk_open) == 1
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "A customer has waited {{ $value | humanizeDuration }} for an answer, within the opening hours"
          description: "Open Waiting at the desk. If no agent knew, check who is on duty under Settings, Alerts."
      - alert: ZmqchatRestoreUnconfirmed
        expr: max(zmqchat_restore_hold) == 1
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "No e-mails, alerts or webhook events are sent, because a restore is not confirmed"
          description: "Run zmqchat confirm-restore, unless this is a test or a copy of a running cluster."
      - alert: ZmqchatSecretChanged
        expr: max(zmqchat_secret_changed) == 1
        labels: {severity: page}
        annotations:
          summary: "ZMQCHAT_SECRET was replaced without a rotation"
          description: "Visitors have lost their conversations. Restore the earlier value, or give it as ZMQCHAT_PREVIOUS_SECRET, and restart all nodes."
      - alert: ZmqchatUnusableSettings
        expr: max(zmqchat_unusable_settings) > 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $value }} stored settings or secrets cannot be used"
          description: "zmqchat status lists them. Check ZMQCHAT_SECRET, or enter them again in the settings."
      - alert: ZmqchatClockWrong
        expr: abs(zmqchat_clock_behind_seconds) > 1
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from the database's by {{ $value | humanizeDuration }}"
          description: "Synchronise the clocks of all machines by NTP: tokens are refused if they differ."
      - alert: ZmqchatCertificateExpires
        expr: zmqchat_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "Browsers refuse to connect afterwards. Renew it, then send the node SIGHUP, which reloads it."
      - alert: ZmqchatFilesRunOut
        expr: process_open_fds{job="zmqchat"} / process_max_fds{job="zmqchat"} > 0.8
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.instance }} is close to its open file limit"
          description: "Raise the limit of open files of the service (LimitNOFILE of systemd), or add a node."
