# Checks when the alerts fire: promtool test rules gridcache-alerts-test.yml

rule_files: [gridcache-alerts.yml]
evaluation_interval: 1m

tests:
  - name: A partitioned cluster fires the alert and a healthy one does not
    interval: 1m
    input_series:
      - {series: 'gridcache_members{job="split", instance="a", state="alive"}', values: "3 1x20"}
      - {series: 'gridcache_members{job="split", instance="b", state="alive"}', values: "3 2x20"}
      - {series: 'gridcache_members{job="whole", instance="c", state="alive"}', values: "3x20"}
      - {series: 'gridcache_members{job="whole", instance="d", state="alive"}', values: "3x20"}
    alert_rule_test:
      - {eval_time: 4m, alertname: GridCacheMembersDisagree, exp_alerts: []}
      - eval_time: 10m
        alertname: GridCacheMembersDisagree
        exp_alerts:
          - exp_labels: {severity: critical, job: split}
            exp_annotations:
              summary: The members of split disagree on the membership
              description: >-
                The network is partitioned, possibly asymmetrically. Both sides keep serving; when the
                partition heals, the last write of each key wins.
  - name: Clusters with the same job in two namespaces are judged apart
    interval: 1m
    input_series:
      - {series: 'gridcache_members{namespace="shop", job="cache", instance="a", state="alive"}', values: "5x20"}
      - {series: 'gridcache_members{namespace="test", job="cache", instance="b", state="alive"}', values: "3x20"}
      - {series: 'gridcache_ready{namespace="shop", job="cache", instance="a"}', values: "1x20"}
      - {series: 'gridcache_ready{namespace="test", job="cache", instance="b"}', values: "1x10 stale"}
    promql_expr_test:
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{alertname="GridCacheClusterDown", namespace="test"}', value: 1}]
  - name: Replicas that stay missing fire one alert for the cluster, and a restart fires none
    interval: 1m
    input_series:
      - {series: 'gridcache_missing_replicas{job="short", instance="a"}', values: "0 1x10"}
      - {series: 'gridcache_missing_replicas{job="short", instance="b"}', values: "0 1x10"}
      - {series: 'gridcache_missing_replicas{job="restarted", instance="c"}', values: "0x5 1 1 1 0 0"}
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="GridCacheReplicasMissing", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{job="short"}', value: 1}]
  - name: An unready node fires the alert unless its sync makes progress
    interval: 1m
    input_series:
      - {series: 'gridcache_ready{instance="syncing"}', values: "0x10"}
      - {series: 'gridcache_synced_slots{instance="syncing"}', values: "0+100x10"}
      - {series: 'gridcache_ready{instance="stuck"}', values: "0x10"}
      - {series: 'gridcache_synced_slots{instance="stuck"}', values: "0 100x9"}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="GridCacheNodeNotReady", alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{instance="stuck"}', value: 1}]
  - name: A held-down node fires the alert although it is ready
    interval: 1m
    input_series:
      - {series: 'gridcache_ready{instance="a"}', values: "1x10"}
      - {series: 'gridcache_held_down{instance="a"}', values: "0 0 1x8"}
    alert_rule_test:
      - {eval_time: 1m, alertname: GridCacheNodeHeldDown, exp_alerts: []}
      - {eval_time: 5m, alertname: GridCacheNodeNotReady, exp_alerts: []}
      - eval_time: 5m
        alertname: GridCacheNodeHeldDown
        exp_alerts:
          - exp_labels: {severity: warning, instance: a}
            exp_annotations:
              summary: a is held down and owns no slots
              description: >-
                The node was declared dead several times; its log and those of its peers say why. It recovers
                automatically once it has been stable for a while.
  - name: A cluster without any node fires the alert, and one that lost a node does not
    interval: 1m
    input_series:
      - {series: 'gridcache_ready{job="down", instance="a"}', values: "1 1 stale"}
      - {series: 'gridcache_ready{job="up", instance="b"}', values: "1 1 stale"}
      - {series: 'gridcache_ready{job="up", instance="c"}', values: "1x10"}
    promql_expr_test:
      - expr: count by (job) (ALERTS{alertname="GridCacheClusterDown", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{job="down"}', value: 1}]
  - name: Nodes that never reported fire the alert
    promql_expr_test:
      - expr: count(ALERTS{alertname="GridCacheClusterDown", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: "{}", value: 1}]
  - name: A node that keeps waiting for members fires the alert
    interval: 1m
    input_series:
      - {series: 'gridcache_awaited_members{instance="a"}', values: "1x10"}
      - {series: 'gridcache_awaited_members{instance="b"}', values: "1 0x10"}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="GridCacheNodeAwaitsMembers", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{instance="a"}', value: 1}]
  - name: Snapshots that keep failing fire the alert
    interval: 1m
    input_series:
      - {series: 'gridcache_snapshot_failing{instance="a"}', values: "1x10"}
      - {series: 'gridcache_snapshot_failing{instance="b"}', values: "1 0x10"}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="GridCacheSnapshotsFailing", alertstate="firing"})
        eval_time: 5m
        exp_samples: [{labels: '{instance="a"}', value: 1}]
  - name: A snapshot that is held for half an hour fires the alert
    interval: 1m
    input_series:
      - {series: 'gridcache_snapshot_held{instance="a"}', values: "2x45"}
      - {series: 'gridcache_snapshot_held{instance="b"}', values: "2 0x45"}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="GridCacheSnapshotHeld", alertstate="firing"})
        eval_time: 40m
        exp_samples: [{labels: '{instance="a"}', value: 1}]
  - name: A certificate with 13 days left fires the alert, and one with 15 does not
    interval: 1m
    input_series:
      - {series: 'gridcache_certificate_expiry_timestamp_seconds{instance="a", port="peer"}', values: "1123200x5"}
      - {series: 'gridcache_certificate_expiry_timestamp_seconds{instance="a", port="resp"}', values: "1296000x5"}
    promql_expr_test:
      - expr: count by (port) (ALERTS{alertname="GridCacheCertificateExpiring", alertstate="firing"})
        eval_time: 2m
        exp_samples: [{labels: '{port="peer"}', value: 1}]
  - name: Slow replication fires the alert for the slow pair only
    interval: 1m
    input_series:
      - {series: 'gridcache_replication_lag_seconds_bucket{instance="a", peer="b", le="1.024"}', values: "0x30"}
      - {series: 'gridcache_replication_lag_seconds_bucket{instance="a", peer="b", le="2.048"}', values: "0+60x30"}
      - {series: 'gridcache_replication_lag_seconds_bucket{instance="a", peer="b", le="+Inf"}', values: "0+60x30"}
      - {series: 'gridcache_replication_lag_seconds_bucket{instance="a", peer="c", le="1.024"}', values: "0+60x30"}
      - {series: 'gridcache_replication_lag_seconds_bucket{instance="a", peer="c", le="+Inf"}', values: "0+60x30"}
    promql_expr_test:
      - expr: count(ALERTS{alertname="GridCacheReplicationSlow", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: "{}", value: 1}]
  - name: Slow commands fire the alert, unless they are of the family that waits on purpose
    interval: 1m
    input_series:
      - {series: 'gridcache_command_duration_seconds_bucket{instance="a", family="hash", le="0.1"}', values: "0+90x30"}
      - {series: 'gridcache_command_duration_seconds_bucket{instance="a", family="hash", le="0.25"}', values: "0+100x30"}
      - {series: 'gridcache_command_duration_seconds_bucket{instance="a", family="hash", le="+Inf"}', values: "0+100x30"}
      - {series: 'gridcache_command_duration_seconds_bucket{instance="b", family="other", le="0.25"}', values: "0x30"}
      - {series: 'gridcache_command_duration_seconds_bucket{instance="b", family="other", le="+Inf"}', values: "0+100x30"}
      - {series: 'gridcache_command_duration_seconds_bucket{instance="c", family="hash", le="0.1"}', values: "0+100x30"}
      - {series: 'gridcache_command_duration_seconds_bucket{instance="c", family="hash", le="+Inf"}', values: "0+100x30"}
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="GridCacheCommandsSlow", alertstate="firing"})
        eval_time: 20m
        exp_samples: [{labels: '{instance="a"}', value: 1}]
  - name: Frequent timeouts fire the alert, and neither rare ones nor wrong requests do
    interval: 1m
    input_series:
      - {series: 'gridcache_commands_total{instance="a"}', values: "0+10000x30"}
      - {series: 'gridcache_command_errors_total{instance="a", family="string", cause="timeout"}', values: "0+50x30"}
      - {series: 'gridcache_command_errors_total{instance="a", family="string", cause="request"}', values: "0+500x30"}
      - {series: 'gridcache_commands_total{instance="b"}', values: "0+10000x30"}
      - {series: 'gridcache_command_errors_total{instance="b", family="string", cause="timeout"}', values: "0+5x30"}
    promql_expr_test:
      - expr: count by (instance, cause) (ALERTS{alertname="GridCacheCommandsFailing", alertstate="firing"})
        eval_time: 15m
        exp_samples: [{labels: '{instance="a", cause="timeout"}', value: 1}]
