# Alert rules for Muster's registry. Scrape all replicas and agents of a grid in one job.
groups:
  - name: muster
    rules:
      - alert: MusterCannotServe
        expr: max by (job, kind) (muster_problems{kind=~"no_master|replica_in_trouble|group_unavailable"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} × {{ $labels.kind }}; run muster status"
      - alert: MusterProblem
        expr: max by (job, kind) (muster_problems{kind!~"no_master|replica_in_trouble|group_unavailable"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} × {{ $labels.kind }}; run muster status"
      - alert: MusterReplicaDown
        expr: muster_serving == 0 or (up == 0 and on (job, instance) last_over_time(muster_serving[7d]))
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} answers no clients"
      - alert: MusterTwoMasters
        expr: sum by (job) (muster_replica_role{role="master"}) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} replicas run as master"
      - alert: MusterSlavesDropOut
        expr: sum by (job) (increase(muster_slaves_dropped_total[15m])) > 5
        labels: {severity: warning}
        annotations:
          summary: Slaves keep losing their connection or answering too slowly
      - alert: MusterStorageFull
        expr: sum by (job) (increase(muster_changes_refused_total{reason="storage_full"}[5m])) > 0
        labels: {severity: critical}
        annotations:
          summary: Changes are refused because the database or its disk is full
      - alert: MusterAgentStale
        expr: muster_agent_stale == 1 or (up == 0 and on (job, instance) last_over_time(muster_agent_stale[1d]))
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} reaches no replica, or does not answer"
      - alert: MusterAgentDiskLow
        expr: muster_agent_disk_free_bytes < muster_agent_disk_bytes / 10 < 10 * 2 ^ 30
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full; registrations will fail"
