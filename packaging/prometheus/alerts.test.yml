# For promtool; ./dev check runs it. The grid, and then a cluster, is healthy for ten minutes and then has every fault.
rule_files: [alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'muster_problems{job="g",instance="a",kind="no_master"}', values: 0x9 1x10}
      - {series: 'muster_problems{job="g",instance="a",kind="node_down"}', values: 0x8 1 1x10}
      - {series: 'muster_problems{job="g",instance="b",kind="node_down"}', values: 0x9 2x10}
      - {series: 'muster_serving{job="g",instance="b"}', values: 1x9 0x10}
      - {series: 'muster_serving{job="g",instance="c"}', values: 1x9 stale}
      - {series: 'up{job="g",instance="c"}', values: 1x9 0x10}
      - {series: 'up{job="other",instance="d"}', values: 0x20}
      - {series: 'muster_replica_role{job="g",instance="a",role="master"}', values: 1x20}
      - {series: 'muster_replica_role{job="g",instance="b",role="master"}', values: 0x9 1x10}
      - {series: 'muster_slaves_dropped_total{job="g",instance="a"}', values: 0 1x8 1+1x10}
      - {series: 'muster_changes_refused_total{job="g",instance="a",reason="storage_full"}', values: 0x9 1+1x10}
      - {series: 'muster_agent_stale{job="g",instance="e"}', values: 0x9 1x10}
      - {series: 'muster_agent_disk_bytes{job="g",instance="e"}', values: 1000x20}
      - {series: 'muster_agent_disk_free_bytes{job="g",instance="e"}', values: 500x9 50x10}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertstate="firing"}', exp_samples: []}
      - eval_time: 19m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="MusterCannotServe"}', value: 1}
          - {labels: '{alertname="MusterProblem"}', value: 1}
          - {labels: '{alertname="MusterReplicaDown"}', value: 2}
          - {labels: '{alertname="MusterTwoMasters"}', value: 1}
          - {labels: '{alertname="MusterSlavesDropOut"}', value: 1}
          - {labels: '{alertname="MusterStorageFull"}', value: 1}
          - {labels: '{alertname="MusterAgentStale"}', value: 1}
          - {labels: '{alertname="MusterAgentDiskLow"}', value: 1}
    alert_rule_test:
      - eval_time: 19m
        alertname: MusterProblem
        exp_alerts:
          - exp_labels: {job: g, kind: node_down, severity: warning}
            exp_annotations: {summary: 2 × node_down; run muster status}
  - interval: 1m
    input_series:
      - {series: 'muster_cluster_dead_letters_total{job="shop",instance="a",reason="unreachable"}', values: 0x4 3x4 3+9x10}
      - {series: 'up{job="shop",instance="c"}', values: 1x9 0x10}
      - {series: 'muster_cluster_serves{job="shop",instance="c"}', values: 1x9 stale}
      - {series: 'muster_cluster_asks_total{job="shop",kind="service",name="s",outcome="answered"}', values: 0+100x9 900x10}
      - {series: 'muster_cluster_asks_total{job="shop",kind="service",name="s",outcome="no_actor"}', values: 0x4 3x4 3+9x10}
      - {series: 'muster_cluster_serves{job="shop",instance="a"}', values: 1x9 0x10}
      - {series: 'muster_cluster_certificate_problem{job="shop",instance="a",kind="unusable"}', values: 0x9 1x10}
      - {series: 'muster_cluster_certificate_problem{job="shop",instance="b",kind="expiring"}', values: 0x9 1x10}
      - {series: 'muster_cluster_members{job="shop",instance="a",state="reachable"}', values: 2x20}
      - {series: 'muster_cluster_members{job="shop",instance="a",state="unreachable"}', values: 0x9 1x10}
      - {series: 'muster_cluster_hosted_actors{job="shop",instance="a",kind="singleton",name="s"}', values: 1x20}
      - {series: 'muster_cluster_hosted_actors{job="shop",instance="b",kind="singleton",name="s"}', values: 0x9 1x10}
      - {series: 'muster_cluster_longest_shared_turn_seconds{job="shop",instance="a"}', values: 0x9 60+60x10}
      - {series: 'muster_cluster_slow_shared_turns_total{job="shop",instance="a"}', values: 0 1x8 1+1x10}
      - {series: 'muster_cluster_requests_total{job="shop",name="s",outcome="handled"}', values: 0+100x20}
      - {series: 'muster_cluster_requests_total{job="shop",name="s",outcome="error"}', values: 0+50x20}
      - {series: 'muster_cluster_requests_total{job="shop",name="s",outcome="expired"}', values: 0x9 0+20x10}
      - {series: 'muster_cluster_request_wait_seconds_bucket{job="shop",name="s",le="1"}', values: 0+100x9 950+50x10}
      - {series: 'muster_cluster_request_wait_seconds_bucket{job="shop",name="s",le="5"}', values: 0+100x20}
      - {series: 'muster_cluster_request_wait_seconds_bucket{job="shop",name="s",le="+Inf"}', values: 0+100x20}
    promql_expr_test:
      - {eval_time: 9m, expr: 'ALERTS{alertstate="firing"}', exp_samples: []}
      - eval_time: 19m
        expr: count by (alertname) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{alertname="MusterNodeDown"}', value: 1}
          - {labels: '{alertname="MusterKeyWithoutActor"}', value: 1}
          - {labels: '{alertname="MusterAsksFail"}', value: 1}
          - {labels: '{alertname="MusterMessagesReachNoActor"}', value: 1}
          - {labels: '{alertname="MusterNodeDoesNotServe"}', value: 1}
          - {labels: '{alertname="MusterNodeCertificateUnusable"}', value: 1}
          - {labels: '{alertname="MusterNodeCertificateExpiring"}', value: 1}
          - {labels: '{alertname="MusterMemberUnreachable"}', value: 1}
          - {labels: '{alertname="MusterSingletonNotOnce"}', value: 1}
          - {labels: '{alertname="MusterHandlerHangs"}', value: 1}
          - {labels: '{alertname="MusterSlowTurns"}', value: 1}
          - {labels: '{alertname="MusterRequestsFail"}', value: 1}
          - {labels: '{alertname="MusterRequestsWait"}', value: 1}
  - name: an outage is not a mere warning, and one lost machine is not critical
    interval: 1m
    input_series:
      - {series: 'muster_problems{job="outage",instance="a",kind="service_unavailable"}', values: 1x9}
      - {series: 'muster_replica_role{job="outage",instance="a",role="master"}', values: 1x9}
      - {series: 'muster_serving{job="one",instance="a"}', values: 1x9}
      - {series: 'muster_serving{job="one",instance="b"}', values: 1 stale}
      - {series: 'muster_cluster_serves{job="one",instance="a"}', values: 1x9}
      - {series: 'muster_cluster_serves{job="one",instance="b"}', values: 1 stale}
      - {series: 'up{job="one",instance="b"}', values: 1 0x8}
      - {series: 'muster_replica_role{job="one",instance="a",role="master"}', values: 1x9}
      - {series: 'muster_problems{job="one",instance="a",kind="no_master"}', values: 0x9}
      - {series: 'muster_problems{job="one",instance="c",kind="no_master"}', values: 1x9}
      - {series: 'muster_serving{job="all",instance="a"}', values: 1 stale}
      - {series: 'muster_cluster_serves{job="all",instance="a"}', values: 1 stale}
      - {series: 'up{job="all",instance="a"}', values: 1 0x8}
      - {series: 'muster_replica_role{job="masterless",instance="b",role="master"}', values: 0x9}
      - {series: 'muster_problems{job="masterless",instance="b",kind="no_master"}', values: 1x9}
      - {series: 'muster_replica_role{job="stuck",instance="a",role="master"}', values: 1x9}
      - {series: 'muster_problems{job="stuck",instance="a",kind="replica_in_trouble"}', values: 1x9}
    promql_expr_test:
      - eval_time: 9m
        expr: count by (job, alertname, severity) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{job="outage",alertname="MusterCannotServe",severity="critical"}', value: 1}
          - {labels: '{job="one",alertname="MusterReplicaDown",severity="warning"}', value: 1}
          - {labels: '{job="one",alertname="MusterNodeDown",severity="warning"}', value: 1}
          - {labels: '{job="one",alertname="MusterCannotServe",severity="warning"}', value: 1}
          - {labels: '{job="all",alertname="MusterReplicaDown",severity="critical"}', value: 1}
          - {labels: '{job="all",alertname="MusterNodeDown",severity="critical"}', value: 1}
          - {labels: '{job="masterless",alertname="MusterCannotServe",severity="critical"}', value: 1}
          - {labels: '{job="stuck",alertname="MusterCannotServe",severity="critical"}', value: 1}
  - name: it does not go unnoticed that all targets vanish or come back dead, but a replaced target is no fault
    interval: 1m
    input_series:
      - {series: 'up{job="vanished",instance="old"}', values: 1x4 stale}
      - {series: 'muster_serving{job="vanished",instance="old"}', values: 1x4 stale}
      - {series: 'muster_agent_stale{job="vanished",instance="old"}', values: 0x4 stale}
      - {series: 'muster_cluster_serves{job="vanished",instance="old"}', values: 1x4 stale}
      - {series: 'up{job="recreated",instance="old"}', values: 1x4 stale}
      - {series: 'muster_serving{job="recreated",instance="old"}', values: 1x4 stale}
      - {series: 'muster_agent_stale{job="recreated",instance="old"}', values: 0x4 stale}
      - {series: 'muster_cluster_serves{job="recreated",instance="old"}', values: 1x4 stale}
      - {series: 'up{job="recreated",instance="new"}', values: _x5 0x9}
      - {series: 'up{job="replaced",instance="old"}', values: 1x4 stale}
      - {series: 'up{job="replaced",instance="new"}', values: _x6 1x9}
      - {series: 'muster_serving{job="replaced",instance="old"}', values: 1x4 stale}
      - {series: 'muster_serving{job="replaced",instance="new"}', values: _x6 1x9}
      - {series: 'muster_agent_stale{job="replaced",instance="old"}', values: 0x4 stale}
      - {series: 'muster_agent_stale{job="replaced",instance="new"}', values: _x6 0x9}
      - {series: 'muster_cluster_serves{job="replaced",instance="old"}', values: 1x4 stale}
      - {series: 'muster_cluster_serves{job="replaced",instance="new"}', values: _x6 1x9}
    promql_expr_test:
      - {eval_time: 6m, expr: 'ALERTS{alertstate="firing"}', exp_samples: []}
      - eval_time: 9m
        expr: count by (job, alertname, severity) (ALERTS{alertstate="firing"})
        exp_samples:
          - {labels: '{job="vanished",alertname="MusterReplicasVanished",severity="critical"}', value: 1}
          - {labels: '{job="vanished",alertname="MusterAgentsVanished",severity="warning"}', value: 1}
          - {labels: '{job="vanished",alertname="MusterNodesVanished",severity="critical"}', value: 1}
          - {labels: '{job="recreated",alertname="MusterReplicasVanished",severity="critical"}', value: 1}
          - {labels: '{job="recreated",alertname="MusterAgentsVanished",severity="warning"}', value: 1}
          - {labels: '{job="recreated",alertname="MusterNodesVanished",severity="critical"}', value: 1}
