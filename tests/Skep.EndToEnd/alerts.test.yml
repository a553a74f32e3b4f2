# Makes each alert fire once, and no other with it: promtool test rules tests/Skep.EndToEnd/alerts.test.yml
rule_files: [../../deploy/prometheus/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_condition{instance="m1", application="shop", kind="route", subject="https://shop.example.com", state="bad"}', values: 1+0x120}
      - {series: 'skep_condition{instance="m1", application="shop", kind="backup", subject="shop_data", state="unknown"}', values: 1+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 2m, exp_samples: [{labels: '{alertname="SkepConditionBad"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_cluster_health{instance="m1", health="unknown"}', values: 1+0x120}
      - {series: 'skep_cluster_health{instance="m2", health="unknown"}', values: 0+0x10 1+0x110}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 15m, exp_samples: []}
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 25m, exp_samples: [{labels: '{alertname="SkepHealthUnknown"}', value: 1}]}
  - interval: 1m
    input_series: []
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{alertname="SkepNothingScraped"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'up{job="skep-managers", instance="m2"}', values: 0+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{alertname="SkepManagerSilent"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_cluster_quorum_margin{instance="m1"}', values: -1+0x120}
      - {series: 'skep_cluster_quorum_margin{instance="m2"}', values: -1+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{alertname="SkepNoLeader"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_cluster_quorum_margin{instance="m1"}', values: 0+0x120}
      - {series: 'skep_cluster_managers{instance="m1", state="unreachable"}', values: 1+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{alertname="SkepQuorumAtRisk"}', value: 1}, {labels: '{alertname="SkepManagerUnreachable"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_cluster_quorum_margin{instance="m1"}', values: 1+0x120}
      - {series: 'skep_cluster_managers{instance="m1", state="unreachable"}', values: 1+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{alertname="SkepManagerUnreachable"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_cluster_leads{instance="m1"}', values: 0 1 0 1 0 1 0 1 0 1}
      - {series: 'skep_cluster_leads{instance="m2"}', values: 1 0 1 0 1 0 1 0 1 0}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 9m, exp_samples: [{labels: '{alertname="SkepLeaderChangesOften"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_log_fsync_seconds_bucket{instance="m1", le="0.1"}', values: 0+1x120}
      - {series: 'skep_log_fsync_seconds_bucket{instance="m1", le="0.2"}', values: 0+9x120}
      - {series: 'skep_log_fsync_seconds_bucket{instance="m1", le="+Inf"}', values: 0+9x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 15m, exp_samples: [{labels: '{alertname="SkepLogSlow"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_disk_bytes{instance="m1"}', values: 100+0x120}
      - {series: 'skep_disk_free_bytes{instance="m1"}', values: 9+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{alertname="SkepDiskNearlyFull"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_log_snapshot_failures_total{instance="m1"}', values: 0 0 1+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{alertname="SkepSnapshotsFail"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'process_working_set_bytes{job="skep-managers", instance="m1"}', values: 80+0x120}
      - {series: 'process_memory_limit_bytes{job="skep-managers", instance="m1"}', values: 100+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 15m, exp_samples: [{labels: '{alertname="SkepManagerMemoryHigh"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_certificate_begin_timestamp_seconds{instance="m1", certificate="manager"}', values: -10000+0x120}
      - {series: 'skep_certificate_end_timestamp_seconds{instance="m1", certificate="manager"}', values: 1000+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{alertname="SkepCertificateEnds"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_cluster_nodes{instance="m1", role="worker", state="down", availability="active"}', values: 1+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{alertname="SkepNodeDown"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_cluster_certificates_ending{instance="m1"}', values: 2+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 70m, exp_samples: [{labels: '{alertname="SkepNodeCertificatesEnd"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'up{job="skep-agents", instance="n1"}', values: 0+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{alertname="SkepAgentSilent"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_node_disk_bytes{node="n1", path="/"}', values: 100+0x120}
      - {series: 'skep_node_disk_free_bytes{node="n1", path="/"}', values: 9+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{alertname="SkepNodeDiskNearlyFull"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_node_memory_bytes{node="n1"}', values: 100+0x120}
      - {series: 'skep_node_memory_available_bytes{node="n1"}', values: 4+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{alertname="SkepNodeMemoryLow"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_node_clock_offset_seconds{node="n1"}', values: -8+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{alertname="SkepNodeClockWrong"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_service_tasks_wanted{instance="m1", service="web"}', values: 3+0x120}
      - {series: 'skep_service_tasks_running{instance="m1", service="web"}', values: 2+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{alertname="SkepServiceShort"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_cluster_tasks_waiting{instance="m1", reason="resources"}', values: 1+0x120}
      - {series: 'skep_cluster_tasks_waiting{instance="m1", reason="turn"}', values: 9+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{alertname="SkepTasksWait"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_service_tasks_failed_total{instance="m1", service="web"}', values: 0+1x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 15m, exp_samples: [{labels: '{alertname="SkepTasksFlap"}', value: 1}]}
  # Three reboots end three replicas each.
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_service_tasks_failed_total{instance="m1", service="web"}', values: 0+0x6 3+0x1 6+0x1 9+0x100}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 15m, exp_samples: []}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_service_update{instance="m1", service="web", state="paused"}', values: 1+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{alertname="SkepUpdatePaused"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_service_update{instance="m1", service="web", state="rollback_completed"}', values: 1+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{alertname="SkepUpdateRolledBack"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_network_addresses{instance="m1", network="web"}', values: 253+0x120}
      - {series: 'skep_network_addresses_free{instance="m1", network="web"}', values: 20+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{alertname="SkepAddressesNearlyGone"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_registry_credentials_end_timestamp_seconds{instance="m1", registry="r.example.com"}', values: 345600+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 10m, exp_samples: [{labels: '{alertname="SkepRegistryCredentialsEnd"}', value: 1}]}
  # Credentials that are renewed every hour live for twelve.
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_registry_credentials_end_timestamp_seconds{instance="m1", registry="r.example.com"}', values: 43200+0x59 46800+0x60}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 70m, exp_samples: []}
  # A rollback is told for an hour.
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_service_update{instance="m1", service="web", state="rollback_completed"}', values: 1+0x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 70m, exp_samples: []}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_edge_certificate_late_timestamp_seconds{name="missing.example.com"}', values: 0+0x120}
      - {series: 'skep_edge_certificate_late_timestamp_seconds{name="app.example.com"}', values: 1000000+0x120}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 90m, exp_samples: [{labels: 'ALERTS{alertname="SkepNameCertificateEnds", alertstate="firing", name="missing.example.com", severity="warning"}', value: 1}]}
  - interval: 1m
    input_series:
      - {series: 'up{job="skep-managers", instance="m1"}', values: 1+0x120}
      - {series: 'skep_edge_requests_total{instance="e1", service="web", code="2xx"}', values: 0+90x120}
      - {series: 'skep_edge_requests_total{instance="e2", service="web", code="5xx"}', values: 0+10x120}
      - {series: 'skep_edge_requests_total{instance="e1", service="shop", code="2xx"}', values: 0+90x120}
    promql_expr_test:
      - {expr: 'count by (alertname, service) (ALERTS{alertstate="firing"})', eval_time: 15m, exp_samples: [{labels: '{alertname="SkepRequestsFail", service="web"}', value: 1}]}
