---
# What an operator must look at. The annotation `runbook` names the procedure for each alert.
groups:
  - name: javacluster
    rules:
      - alert: JavaclusterNoLeader
        expr: sum(javacluster_state{state="LEADING"} or vector(0)) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: No peer leads; programs are refused.
          runbook: docs/operate/alerts.md#javaclusternoleader

      - alert: JavaclusterQuorumAtRisk
        expr: >-
          sum(javacluster_may_vote{role="peer"} * javacluster_storage_ok{role="peer"} or vector(0))
          <= floor(count(up{job="javacluster", role="peer"}) / 2) + 1
          and count(up{job="javacluster", role="peer"}) > 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The next peer that is lost takes the quorum with it.
          runbook: docs/operate/alerts.md#javaclusterquorumatrisk

      - alert: JavaclusterNodeFailed
        expr: up{job="javacluster"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.node }} ({{ $labels.role }}) does not answer.
          runbook: docs/operate/alerts.md#javaclusternodefailed

      # Each gateway reports all nodes. A start may take minutes, and an update restarts each node.
      - alert: JavaclusterNodeDegraded
        expr: max by (member, cause) (javacluster_member_degraded{cause!~"preparing|stopped|quota"}) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.member }} has a fault: {{ $labels.cause }}."
          runbook: docs/operate/alerts.md#javaclusternodedegraded

      - alert: JavaclusterNodeStartsSlowly
        expr: max by (member) (javacluster_member_degraded{cause="preparing"}) == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: Node {{ $labels.member }} runs, but has not finished its start.
          runbook: docs/operate/alerts.md#javaclusternodestartsslowly

      - alert: JavaclusterUnavailable
        expr: javacluster_health{condition="unavailable"} == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Gateway {{ $labels.node }} has no leader or no usable slot; programs are refused.
          runbook: docs/operate/alerts.md#javaclusterunavailable

      # A figure near its threshold comes and goes, which would restart `for` without the average.
      - alert: JavaclusterNodeSlow
        expr: avg_over_time(javacluster_slow[5m]) > 0.5
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.node }} is near a limit: {{ $labels.subject }}."
          runbook: docs/operate/alerts.md#javaclusternodeslow

      # A rolling update of three peers causes up to three elections.
      - alert: JavaclusterFrequentElections
        expr: max(changes(javacluster_accepted_epoch[15m])) > 5
        labels: {severity: warning}
        annotations:
          summary: The leader has changed more than five times in 15 minutes.
          runbook: docs/operate/alerts.md#javaclusterfrequentelections

      - alert: JavaclusterQueueGrowing
        expr: >-
          max(javacluster_queue) > 50
          or sum(rate(javacluster_jobs_total{verdict=~"overloaded|queue_timeout|no_worker"}[2m])) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: More programs come in than the workers finish.
          runbook: docs/operate/alerts.md#javaclusterqueuegrowing

      - alert: JavaclusterStorageFailed
        expr: javacluster_storage_ok == 0
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: Node {{ $labels.node }} can't write to its disk.
          runbook: docs/operate/alerts.md#javaclusterstoragefailed

      - alert: JavaclusterDiskFilling
        expr: >-
          javacluster_disk_free_bytes / javacluster_disk_size_bytes < 0.1
          or (javacluster_disk_free_bytes / javacluster_disk_size_bytes < 0.5
              and predict_linear(javacluster_disk_free_bytes[30m], 4 * 3600) < 0)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The disk of node {{ $labels.node }} has {{ $value | humanizePercentage }} left.
          runbook: docs/operate/alerts.md#javaclusterdiskfilling

      - alert: JavaclusterSandboxDegraded
        expr: javacluster_sandbox_degraded == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: Node {{ $labels.node }} runs programs without the whole sandbox.
          runbook: docs/operate/alerts.md#javaclustersandboxdegraded

      - alert: JavaclusterCertificateExpiring
        expr: javacluster_certificate_ends_timestamp_seconds - time() < 30 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The certificate of node {{ $labels.node }} ends in {{ $value | humanizeDuration }}.
          runbook: docs/operate/alerts.md#javaclustercertificateexpiring

      - alert: JavaclusterHttpsCertificateExpiring
        expr: javacluster_https_certificate_ends_timestamp_seconds - time() < 10 * 86400
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The HTTPS certificate of gateway {{ $labels.node }} expires within 10 days, or has expired.
          runbook: docs/operate/alerts.md#javaclusterhttpscertificateexpiring

      - alert: JavaclusterHttpsReloadFailed
        expr: javacluster_https_reload_ok == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Gateway {{ $labels.node }} refused its new HTTPS certificate.
          runbook: docs/operate/alerts.md#javaclusterhttpsreloadfailed

      - alert: JavaclusterQuotaFilling
        expr: javacluster_exercises_quota_ratio >= 0.8 < 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            The quota for exercises at gateway {{ $labels.node }} is {{ $value | humanizePercentage }} full.
          description: Delete old courses or exercises, or raise gateway.exercises_bytes.
          runbook: docs/operate/alerts.md#javaclusterquotafilling

      - alert: JavaclusterQuotaFull
        expr: javacluster_exercises_quota_ratio >= 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The quota for exercises at gateway {{ $labels.node }} is full.
          description: Delete old courses or exercises, or raise gateway.exercises_bytes.
          runbook: docs/operate/alerts.md#javaclusterquotafull

      # Also if the store fails only now and then, as on a nearly full disk; not for one short restart.
      - alert: JavaclusterJobStoreFailed
        expr: min_over_time(javacluster_job_store_ok[1m]) == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: Gateway {{ $labels.node }} can't store jobs.
          runbook: docs/operate/alerts.md#javaclusterjobstorefailed

      # Without gateway.database_standbys, only a database's past tells how many standbys it should have.
      # The peak reads its own last value, so it never expires.
      - record: javacluster:job_store_standbys:peak
        expr: max(javacluster_job_store_standbys or max_over_time(javacluster:job_store_standbys:peak[7d]))

      - alert: JavaclusterStandbyLost
        expr: >-
          (min(javacluster_database_missing_standbys)
           or javacluster:job_store_standbys:peak - max(javacluster_job_store_standbys)) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The job database lacks {{ $value }} of its standbys.
          runbook: docs/operate/alerts.md#javaclusterstandbylost

      - alert: JavaclusterDatabaseDegraded
        expr: max(javacluster_database_degraded) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The job database may not survive the failure of a host.
          runbook: docs/operate/alerts.md#javaclusterdatabasedegraded

      - alert: JavaclusterDatabaseHostDegraded
        expr: max by (host, cause) (javacluster_database_host_degraded) == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Database host {{ $labels.host }} has a fault: {{ $labels.cause }}."
          runbook: docs/operate/alerts.md#javaclusterdatabasehostdegraded

      - alert: JavaclusterDatabaseDiskFilling
        expr: >-
          min by (host) (
            javacluster_database_host_disk_free_bytes / javacluster_database_host_disk_size_bytes < 0.1
            or (javacluster_database_host_disk_free_bytes / javacluster_database_host_disk_size_bytes < 0.5
                and predict_linear(javacluster_database_host_disk_free_bytes[30m], 4 * 3600) < 0))
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The disk of database host {{ $labels.host }} has {{ $value | humanizePercentage }} left.
          runbook: docs/operate/alerts.md#javaclusterdatabasediskfilling

      - alert: JavaclusterDatabaseRestartDue
        expr: max by (host) (javacluster_database_host_restart_due) == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: Database host {{ $labels.host }} needs a restart after an update.
          runbook: docs/operate/alerts.md#javaclusterdatabaserestartdue

      - alert: JavaclusterStoreNotMoved
        expr: javacluster_job_store_unused_file == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: Gateway {{ $labels.node }} uses PostgreSQL, and does not serve the data in its own file.
          runbook: docs/operate/alerts.md#javaclusterstorenotmoved

      - alert: JavaclusterBackupOld
        expr: javacluster_backup_overdue == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: The scheduled backup of gateway {{ $labels.node }} is overdue.
          runbook: docs/operate/alerts.md#javaclusterbackupold

      - alert: JavaclusterBacklogHigh
        expr: max(javacluster_backlog_jobs) > 1000
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} stored jobs are pending."
          runbook: docs/operate/alerts.md#javaclusterbackloghigh

      - alert: JavaclusterBacklogOld
        expr: max(javacluster_backlog_oldest_seconds) > 900
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A stored job has been pending for {{ $value | humanizeDuration }}.
          runbook: docs/operate/alerts.md#javaclusterbacklogold

      - alert: JavaclusterAttemptsWaiting
        expr: max(javacluster_attempts_oldest_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A student has waited for a result for {{ $value | humanizeDuration }}.
          runbook: docs/operate/alerts.md#javaclusterattemptswaiting

      - alert: JavaclusterGradesWaiting
        expr: max(javacluster_grades_oldest_seconds) > 900
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A grade has waited for its learning platform for {{ $value | humanizeDuration }}.
          runbook: docs/operate/alerts.md#javaclustergradeswaiting
