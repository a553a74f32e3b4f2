# Alert rules for a Skep cluster, for Prometheus 2.42 and later. docs/reference/metrics.md explains the metrics. The scrape jobs must be called skep-managers and skep-agents.
# Every manager tells of the whole cluster, so "max without (instance)" takes the answer that is right as long as one manager knows it.
# Each alert says what it means (description) and what helps (remedy).
groups:
  - name: skep-health
    rules:
      - alert: SkepConditionBad
        expr: max without (instance) (skep_condition{state="bad"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "Not healthy: {{ $labels.kind }} {{ $labels.subject }}"
          description: The verdict that skep status and the dashboard show has a bad condition, such as a route that does not answer, or a failed backup or scheduled run.
          remedy: "'skep status {{ $labels.application }}' names the cause and what helps."
      - alert: SkepHealthUnknown
        expr: min without (instance) (skep_cluster_health{health="unknown"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The health of the cluster is unknown
          description: Nothing is known to be wrong, but some evidence has been missing for ten minutes.
          remedy: "'skep status' says which."

  - name: skep-managers
    rules:
      - alert: SkepNothingScraped
        expr: absent(up{job="skep-managers"})
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Prometheus scrapes no manager
          description: There is no scrape job skep-managers, or it has no targets. No other alert of Skep can fire.
          remedy: Add the managers to the job skep-managers in prometheus.yml.
      - alert: SkepManagerSilent
        expr: up{job="skep-managers"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The manager {{ $labels.instance }} cannot be scraped
          description: Its skepd or its host is down, or a firewall is between them and Prometheus. Containers keep running.
          remedy: On that host, run 'systemctl status skepd', and check that skepd runs with --metrics-addr.
      - alert: SkepNoLeader
        expr: max without (instance) (skep_cluster_quorum_margin) < 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: The cluster has no leader
          description: Containers keep running, but nothing can be changed, and tasks that fail are not replaced. Most managers are down, or cannot reach each other on port 2377.
          remedy: Start the managers that are down. If they run, or are permanently lost, 'skep doctor' asks each of them and says what to do.
      - alert: SkepQuorumAtRisk
        expr: max without (instance) (skep_cluster_quorum_margin) == 0 and max without (instance) (sum without (state) (skep_cluster_managers{state="unreachable"})) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: If one more manager fails, the cluster loses its quorum
          description: Some managers are unreachable, and the others are a bare majority.
          remedy: Start the unreachable managers ('docker node ls' shows them), or demote them and promote other nodes.
      - alert: SkepManagerUnreachable
        expr: max without (instance) (skep_cluster_managers{state="unreachable"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} of the managers cannot be reached"
          description: The leader cannot reach them. The cluster keeps working with the others.
          remedy: Find them with 'docker node ls', and start skepd there or fix the network. A manager that will not come back must be demoted.
      - alert: SkepLeaderChangesOften
        expr: sum without (instance) (changes(skep_cluster_leads[15m])) > 6
        labels: {severity: warning}
        annotations:
          summary: The leader changed more than three times in 15 minutes
          description: Each change delays writes by about a second. The managers' disks or network are too slow, or their machines are overloaded.
          remedy: Check fsync latency and CPU on the managers dashboard, and run 'skep doctor'.
      - alert: SkepLogSlow
        expr: histogram_quantile(0.99, rate(skep_log_fsync_seconds_bucket[5m])) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The disk of the manager {{ $labels.instance }} is slow
          description: The p99 fsync latency of its log is {{ $value | humanizeDuration }}. Every change of the cluster waits for the disks of a majority.
          remedy: Give skepd's data directory a disk of its own, or move the manager to a host with a faster one.
      - alert: SkepDiskNearlyFull
        expr: skep_disk_free_bytes / skep_disk_bytes < 0.1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The disk of the manager {{ $labels.instance }} is nearly full
          description: "{{ $value | humanizePercentage }} are free. A manager that cannot write its log stops."
          remedy: Free space on the disk that has skepd's data directory ('docker image prune' helps if the engine is on the same disk), or enlarge it.
      - alert: SkepSnapshotsFail
        expr: increase(skep_log_snapshot_failures_total[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: The manager {{ $labels.instance }} cannot write snapshots
          description: Its log grows until the disk is full.
          remedy: "'journalctl -u skepd' says why. Most often the disk is full or failing."
      - alert: SkepManagerMemoryHigh
        expr: process_working_set_bytes{job="skep-managers"} / process_memory_limit_bytes{job="skep-managers"} > 0.7
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The manager {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its memory
          description: When memory runs out, the kernel kills skepd or containers on the same host.
          remedy: Move the manager to a larger host; 'skep cluster plan' estimates the size. Drain the node, so that its containers leave more memory.
      - alert: SkepCertificateEnds
        expr: (skep_certificate_end_timestamp_seconds - time()) / (skep_certificate_end_timestamp_seconds - skep_certificate_begin_timestamp_seconds) < 0.1
        labels: {severity: critical}
        annotations:
          summary: The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires soon
          description: Managers renew their certificates after half of their lifetime, so this renewal is failing. The root certificate is renewed only by hand. Without valid certificates nodes and managers refuse each other.
          remedy: For a manager's certificate look into 'journalctl -u skepd'. For the root certificate run 'docker swarm ca --rotate'.

  - name: skep-nodes
    rules:
      - alert: SkepNodeDown
        expr: max without (instance) (sum without (role, availability) (skep_cluster_nodes{state="down"})) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} nodes are down"
          description: The managers get no heartbeats from their engines. Their tasks were started on other nodes, if there is room.
          remedy: Find them with 'docker node ls', and start their engines. Remove nodes that will not come back with 'docker node rm'.
      - alert: SkepNodeCertificatesEnd
        expr: max without (instance) (skep_cluster_certificates_ending) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: The certificates of {{ $value }} nodes expire soon
          description: Engines renew their certificates by themselves, so these nodes were down for long. Once its certificate has expired, a node must join again.
          remedy: Start their engines, or remove the nodes with 'docker node rm'.
      - alert: SkepAgentSilent
        expr: up{job="skep-agents"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The agent {{ $labels.instance }} cannot be scraped
          description: The metrics of this node and its containers are missing. The containers themselves may be healthy.
          remedy: "'docker node ls' shows whether the node is there, and 'docker service ps' of the agent's service why it does not run."
      - alert: SkepNodeDiskNearlyFull
        expr: skep_node_disk_free_bytes / skep_node_disk_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The disk {{ $labels.path }} of the node {{ $labels.node }} is nearly full
          description: "{{ $value | humanizePercentage }} are free. New images do not fit, and containers fail when they write."
          remedy: Run 'docker image prune' on the node, or enlarge the disk.
      - alert: SkepNodeMemoryLow
        expr: skep_node_memory_available_bytes / skep_node_memory_bytes < 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The node {{ $labels.node }} is almost out of memory
          description: "{{ $value | humanizePercentage }} are available. The kernel will kill containers."
          remedy: Reserve memory for services ('docker service update --reserve-memory'), so that each node gets only what fits.
      - alert: SkepNodeClockWrong
        expr: abs(skep_node_clock_offset_seconds) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The clock of the node {{ $labels.node }} is wrong by {{ $value | humanizeDuration }}
          description: Certificates may appear expired or not yet valid, and the times in logs mislead.
          remedy: Start a time service there, for example with 'timedatectl set-ntp true'.

  - name: skep-services
    rules:
      - alert: SkepServiceShort
        expr: max without (instance) (skep_service_tasks_wanted) - max without (instance) (skep_service_tasks_running) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The service {{ $labels.service }} is missing {{ $value }} tasks
          description: For five minutes fewer tasks have run than should.
          remedy: "'docker service ps --no-trunc {{ $labels.service }}' says why: the image cannot be pulled, containers fail, or no node has room."
      - alert: SkepTasksWait
        expr: max without (instance) (skep_cluster_tasks_waiting{reason!="turn"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} tasks cannot be scheduled ({{ $labels.reason }})"
          description: No node can take them. docs/reference/metrics.md explains the reasons.
          remedy: "'docker service ps --no-trunc' shows the whole reason. Add nodes, free resources, or change the service's constraints."
      - alert: SkepTasksFlap
        # A reboot ends many tasks at once. A crash loop goes on.
        expr: >-
          max without (instance) (increase(skep_service_tasks_failed_total[10m])) > 5
          and max without (instance) (changes(skep_service_tasks_failed_total[10m])) > 4
        labels: {severity: warning}
        annotations:
          summary: Tasks of the service {{ $labels.service }} fail repeatedly
          description: "{{ $value | humanize }} tasks failed in ten minutes, and were replaced."
          remedy: "'skep why {{ $labels.service }}' shows their last output, and what helps."
      - alert: SkepUpdatePaused
        expr: max without (instance) (skep_service_update{state=~"paused|rollback_paused"}) > 0
        labels: {severity: warning}
        annotations:
          summary: The update of the service {{ $labels.service }} stopped half-way
          description: New tasks failed, so some tasks still have the old version.
          remedy: "'skep why {{ $labels.service }}' shows what failed, and how to resume or roll back the update."
      - alert: SkepUpdateRolledBack
        expr: max without (instance) (skep_service_update{state="rollback_completed"}) > 0 unless max without (instance) (skep_service_update{state="rollback_completed"} offset 1h)
        labels: {severity: warning}
        annotations:
          summary: The service {{ $labels.service }} was rolled back
          description: It runs its earlier version, because the new one failed or a user rolled it back. This alert ends after an hour.
          remedy: "'docker service ps {{ $labels.service }}' shows why the new version failed."
      - alert: SkepAddressesNearlyGone
        expr: max without (instance) (skep_network_addresses_free) / max without (instance) (skep_network_addresses) < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The network {{ $labels.network }} is almost out of addresses
          description: "{{ $value | humanizePercentage }} are free. Without an address a task cannot start."
          remedy: Create a larger network ('docker network create -d overlay --subnet 10.9.0.0/16 …'), and move services there.
      - alert: SkepRegistryCredentialsEnd
        # Those that a job renews every few hours are reported when only one hour is left.
        expr: |
          max without (instance) (skep_registry_credentials_end_timestamp_seconds) - time() < 3600
            or (max without (instance) (skep_registry_credentials_end_timestamp_seconds) - time() < 5 * 86400
              unless max without (instance) (changes(skep_registry_credentials_end_timestamp_seconds[1d])) > 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The credentials for the registry {{ $labels.registry }} expire in {{ $value | humanizeDuration }}
          description: Containers keep running. But a task that comes to a node without its image will not start. A negative time means that they have expired.
          remedy: "'docker login {{ $labels.registry }} && skep image login {{ $labels.registry }}' renews them for all services."

  - name: skep-edges
    rules:
      - alert: SkepNameCertificateEnds
        expr: skep_edge_certificate_late_timestamp_seconds < time()
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.name }} has no certificate, or one that expires soon"
          description: Certificates are renewed after two thirds of their lifetime, so renewal has been failing for a while. Browsers reject an expired certificate.
          remedy: "'skep edge routes' shows the cause and a fix."
      - alert: SkepRequestsFail
        expr: sum by (service) (rate(skep_edge_requests_total{code="5xx"}[5m])) / sum by (service) (rate(skep_edge_requests_total[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests for the service {{ $labels.service }} fail"
          description: The application answers with errors, or no task of it runs.
          remedy: "'skep why {{ $labels.service }}' says whether its tasks run, and 'skep logs {{ $labels.service }}' shows their output."
