# Unit tests for promtool. Each series has one value per minute.
rule_files: [../../../docs/monitoring/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: one alert per service, at once, and throughout the restart of the only node left
    interval: 1m
    input_series:
      - series: zmqchat_service_problem{instance="n1", kind="mail", service="mail"}
        values: 0 1 1 stale 1 0 0 0
      - series: zmqchat_service_problem{instance="n2", kind="mail", service="mail"}
        values: 0 1 stale
    promql_expr_test:
      - expr: sum(count_over_time(ALERTS{alertname="ZmqchatServiceProblem", alertstate="firing"}[3m]))
        eval_time: 4m
        exp_samples: [{value: 4}]
      - expr: ALERTS
        eval_time: 7m
        exp_samples: []
  - name: customers who wrote at night alert only a quarter of an hour after opening
    interval: 1m
    input_series:
      - series: zmqchat_longest_wait_seconds{instance="n1"}
        values: 30000+60x60
      - series: zmqchat_desk_open{instance="n1"}
        values: 0+0x29 1+0x30
    promql_expr_test:
      - expr: ALERTS{alertstate="firing"}
        eval_time: 44m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 45m
        exp_samples: [{labels: '{alertname="ZmqchatCustomersWait"}', value: 1}]
  - name: old queue items, a held restore, and a changed secret
    interval: 1m
    input_series:
      - series: zmqchat_service_queue_age_seconds{instance="n1", kind="mail", service="mail"}
        values: 0+60x12
      - series: zmqchat_restore_hold{instance="n1"}
        values: 1+0x12
      - series: zmqchat_secret_changed{instance="n1"}
        values: 1+0x12
      - series: zmqchat_unusable_settings{instance="n1"}
        values: 2+0x12
    promql_expr_test:
      - expr: count(ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{value: 3}]
      - expr: count by (service) (ALERTS{alertname="ZmqchatQueueOld", alertstate="firing"})
        eval_time: 11m
        exp_samples: [{labels: '{service="mail"}', value: 1}]
  - name: the disk and backups have alerts of their own
    interval: 1m
    input_series:
      - series: zmqchat_service_problem{instance="n1", kind="disk", service="disk space"}
        values: 1+0x5
      - series: zmqchat_service_problem{instance="n1", kind="backup", service="nightly backup"}
        values: 1+0x5
      - series: zmqchat_disk_free_bytes{instance="n1"}
        values: 900 900 900 400 400 400
      - series: zmqchat_disk_reserved_bytes{instance="n1"}
        values: 500+0x5
    promql_expr_test:
      - expr: count by (alertname) (ALERTS)
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="ZmqchatDiskLow"}', value: 1}
          - {labels: '{alertname="ZmqchatBackupMissing"}', value: 1}
      - expr: count by (alertname) (ALERTS{severity="page", alertstate="firing"})
        eval_time: 4m
        exp_samples: [{labels: '{alertname="ZmqchatDiskFull"}', value: 1}]
  - name: a missing member and a node's disk have alerts of their own
    interval: 1m
    input_series:
      - series: zmqchat_service_problem{instance="n1", kind="database_members", service="database cluster"}
        values: 1+0x6
      - series: zmqchat_service_problem{instance="n1", kind="node_disk", service="disk space on n2"}
        values: 1+0x6
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="ZmqchatDatabaseMemberMissing"}', value: 1}
          - {labels: '{alertname="ZmqchatNodeDiskLow"}', value: 1}
  - name: a broken route alerts beside busy ones, but a probe or a short outage does not
    interval: 1m
    input_series:
      - series: zmqchat_http_request_seconds_count{instance="n1", route="/pages/*", status="2xx"}
        values: 0+1000x12
      - series: zmqchat_http_request_seconds_count{instance="n1", route="/api/letters", status="5xx"}
        values: 0+1x12
      - series: zmqchat_http_request_seconds_count{instance="n1", route="/readyz", status="5xx"}
        values: 0+60x12
      - series: zmqchat_http_request_seconds_count{instance="n1", route="/api/me", status="5xx"}
        values: 0+0x9 50+0x2
    promql_expr_test:
      - expr: count by (alertname, route) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples: [{labels: '{alertname="ZmqchatHttpErrors", route="/api/letters"}', value: 1}]
