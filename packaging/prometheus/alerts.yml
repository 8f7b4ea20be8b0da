# Alert rules for Muster's grid and for clusters of actors. Scrape all replicas and agents of a grid in one job, and all
# nodes of a cluster in another.
#
# An alert is critical if callers' requests fail or data is at risk, and a warning if only redundancy or headroom is
# lost. Where that depends on the other machines, the alert has one rule for each severity.
groups:
  - name: muster
    rules:
      - alert: MusterCannotServe
        expr: >-
          max by (job, kind) (muster_problems{kind=~"changes_refused|group_unavailable|service_unavailable"}) > 0
          or (max by (job, kind) (muster_problems{kind=~"no_master|replica_in_trouble"}) > 0
            unless on (job) (muster_replica_role{role="master"} == 1
              unless on (job, instance) muster_problems{kind=~"no_master|replica_in_trouble"} > 0))
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} × {{ $labels.kind }}; run muster status"
      - alert: MusterCannotServe
        expr: >-
          max by (job, kind) (muster_problems{kind=~"no_master|replica_in_trouble"}) > 0
          and on (job) (muster_replica_role{role="master"} == 1
            unless on (job, instance) muster_problems{kind=~"no_master|replica_in_trouble"} > 0)
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} × {{ $labels.kind }}, but the master works; run muster status"
      - alert: MusterProblem
        expr: >-
          max by (job, kind)
          (muster_problems{kind!~"no_master|replica_in_trouble|changes_refused|group_unavailable|service_unavailable"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} × {{ $labels.kind }}; run muster status"
      - alert: MusterReplicaDown
        expr: >-
          (muster_serving == 0 or (up == 0 and on (job, instance) last_over_time(muster_serving[7d])))
          and on (job) muster_serving == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} answers no clients"
      - alert: MusterReplicaDown
        expr: >-
          (muster_serving == 0 or (up == 0 and on (job, instance) last_over_time(muster_serving[7d])))
          unless on (job) muster_serving == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} answers no clients, and neither does any other replica"
      # A target that vanishes from service discovery has no `up` either, so the rules above cannot see it.
      - alert: MusterReplicasVanished
        expr: >-
          group by (job) (last_over_time(muster_serving[7d])) unless on (job) muster_serving
          unless on (job) (up == 0 and on (job, instance) last_over_time(muster_serving[7d]))
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus no longer finds any replica of {{ $labels.job }} that answers"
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
      - alert: MusterAgentsVanished
        expr: >-
          group by (job) (last_over_time(muster_agent_stale[1d])) unless on (job) muster_agent_stale
          unless on (job) (up == 0 and on (job, instance) last_over_time(muster_agent_stale[1d]))
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Prometheus no longer finds any agent of {{ $labels.job }} that answers"
      - alert: MusterAgentDiskLow
        expr: muster_agent_disk_free_bytes < muster_agent_disk_bytes / 10 < 10 * 2 ^ 30
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full; registrations will fail"
  - name: muster-actors
    rules:
      - alert: MusterNodeDown
        expr: >-
          (up == 0 and on (job, instance) last_over_time(muster_cluster_serves[1d]))
          and on (job) muster_cluster_serves == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The node {{ $labels.instance }} does not answer"
      - alert: MusterNodeDown
        expr: >-
          (up == 0 and on (job, instance) last_over_time(muster_cluster_serves[1d]))
          unless on (job) muster_cluster_serves == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The node {{ $labels.instance }} does not answer, and no other node serves"
      - alert: MusterNodesVanished
        expr: >-
          group by (job) (last_over_time(muster_cluster_serves[1d])) unless on (job) muster_cluster_serves
          unless on (job) (up == 0 and on (job, instance) last_over_time(muster_cluster_serves[1d]))
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus no longer finds any node of {{ $labels.job }} that answers"
      - alert: MusterKeyWithoutActor
        expr: >-
          sum by (job, name) (rate(muster_cluster_asks_total{outcome="no_actor"}[3m]))
          / sum by (job, name) (rate(muster_cluster_asks_total{kind="service"}[3m])) > 0.5
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Callers find no actor for {{ $labels.name }}"
      - alert: MusterAsksFail
        expr: >-
          sum by (job, kind, name) (rate(muster_cluster_asks_total{outcome!~"answered|error"}[5m]))
          / sum by (job, kind, name) (rate(muster_cluster_asks_total[5m])) > 0.05
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the asks for {{ $labels.name }} get no answer"
      - alert: MusterMessagesReachNoActor
        expr: rate(muster_cluster_dead_letters_total{reason="unreachable"}[2m]) > 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps sending to keys or nodes without actors; look for dead_letter in the log"
      - alert: MusterNodeDoesNotServe
        expr: muster_cluster_serves == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not in its cluster, or lacks a majority; read its /ready"
      - alert: MusterNodeCertificateUnusable
        expr: muster_cluster_certificate_problem{kind="unusable"} > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Other nodes reject the certificate of {{ $labels.instance }}; its log has the remedy"
      - alert: MusterNodeCertificateExpiring
        expr: muster_cluster_certificate_problem{kind="expiring"} > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "A certificate in the chain of {{ $labels.instance }} expires soon; its log names it"
      - alert: MusterMemberUnreachable
        expr: max by (job) (muster_cluster_members{state!="reachable"}) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Members do not reach each other; look for member_unreachable and link_broken in the log
      - alert: MusterSingletonNotOnce
        expr: sum by (job, name) (muster_cluster_hosted_actors{kind="singleton"}) != 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "The singleton {{ $labels.name }} runs {{ $value }} times"
      - alert: MusterHandlerHangs
        expr: muster_cluster_longest_shared_turn_seconds > 30
        labels: {severity: critical}
        annotations:
          summary: "A handler on {{ $labels.instance }} does not return; /actors names it"
      - alert: MusterSlowTurns
        expr: increase(muster_cluster_slow_shared_turns_total[10m]) > 5
        labels: {severity: warning}
        annotations:
          summary: "Handlers on {{ $labels.instance }} keep blocking; look for slow_turn in the log"
      - alert: MusterRequestsFail
        expr: >-
          sum by (job, kind, name) (rate(muster_cluster_requests_total{outcome!~"handled|error"}[5m]))
          / sum by (job, kind, name) (rate(muster_cluster_requests_total[5m])) > 0.05
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests for {{ $labels.name }} are refused, late or cut off"
      - alert: MusterRequestsWait
        expr: >-
          histogram_quantile(0.9, sum by (job, kind, name, le) (rate(muster_cluster_request_wait_seconds_bucket[5m])))
          > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A tenth of the requests for {{ $labels.name }} wait for more than a second"
