# Alerts for GridCache. Each one gives its meaning and the remedy. Give each cluster its own job or namespace label.

groups:
  - name: gridcache
    rules:
      - alert: GridCacheNodeNotReady
        expr: gridcache_ready == 0 unless changes(gridcache_synced_slots[2m]) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is not ready"
          description: >-
            The node has not joined its cluster, or its first sync makes no progress. Its /readyz gives the reason;
            check its log for link.refused, link.refused_by_peer and link.distrusted.

      - alert: GridCacheNodeHeldDown
        expr: gridcache_held_down == 1
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is held down and owns no slots"
          description: >-
            The node was declared dead several times; its log and those of its peers say why. It recovers
            automatically once it has been stable for a while.

      - alert: GridCacheNodeAwaitsMembers
        expr: gridcache_awaited_members > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is waiting for {{ $value }} more members"
          description: Start the other nodes, check seed_addrs, or lower min_initial_members.

      - alert: GridCacheClusterDown
        expr: >-
          (count by (namespace, job) (last_over_time(gridcache_ready[1d]))
          unless count by (namespace, job) (gridcache_ready))
          or on () absent(gridcache_ready)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: 'No node of {{ or $labels.job "any cluster" }} reports metrics'
          description: >-
            All nodes are down, or cannot be scraped. While another cluster reports, the alert ends after a day.

      - alert: GridCacheMemberDead
        expr: gridcache_members{state="dead"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has declared {{ $value }} members dead"
          description: >-
            List them with gridctl members and restart them; a member that does not return is forgotten after
            a day.

      - alert: GridCacheReplicasMissing
        expr: max by (namespace, job) (gridcache_missing_replicas) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Each key of {{ $labels.job }} lacks {{ $value }} of its replicas"
          description: >-
            Members have failed, and fewer than replica_count remain. Restart or replace them, or run
            'gridctl forget' for those that will not return.

      - alert: GridCacheMembersDisagree
        expr: >-
          max by (namespace, job) (gridcache_members{state="alive"})
          - min by (namespace, job) (gridcache_members{state="alive"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The members of {{ $labels.job }} disagree on the membership"
          description: >-
            The network is partitioned, possibly asymmetrically. Both sides keep serving; when the partition
            heals, the last write of each key wins.

      - alert: GridCacheNodeUnwell
        expr: gridcache_health_score > 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is missing probe replies"
          description: The node is starved of CPU, or its network is losing packets.

      - alert: GridCacheCommandsSlow
        expr: >-
          histogram_quantile(0.99, sum by (namespace, job, instance, le) (rate(gridcache_command_duration_seconds_bucket{family!="other"}[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The p99 of commands at {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          description: >-
            SLOWLOG GET names the commands. If all kinds are slow, check the CPU of every node. Raise the threshold
            for a cluster that spans regions.

      - alert: GridCacheCommandsFailing
        expr: >-
          sum by (namespace, job, instance, cause) (rate(gridcache_command_errors_total{cause=~"timeout|unavailable|out_of_memory"}[5m]))
          > on (namespace, job, instance) group_left 0.001 * rate(gridcache_commands_total[5m])
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "More than 0.1% of the commands at {{ $labels.instance }} fail: {{ $labels.cause }}"
          description: >-
            For timeout and unavailable, 'gridctl doctor' names the member that does not reply. For out_of_memory,
            raise storage.max_memory_mb, or choose an eviction policy that can make room.

      - alert: GridCacheReplicationSlow
        expr: >-
          histogram_quantile(0.99, sum by (namespace, job, instance, peer, le) (rate(gridcache_replication_lag_seconds_bucket[5m]))) > 2
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            Replication lag p99 from {{ $labels.instance }} to {{ $labels.peer }} is
            {{ $value | humanizeDuration }}
          description: >-
            Reads on the peer may be that stale. Check the load on both nodes and the network between them.

      - alert: GridCacheReplicationQueueLong
        expr: gridcache_replication_queue_length > 50000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} changes on {{ $labels.instance }} are queued for {{ $labels.peer }}"
          description: >-
            The peer is unreachable or too slow. From 100,000 changes, whole slots are compared instead.

      - alert: GridCacheEntriesRefused
        expr: increase(gridcache_refused_entries_total[10m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is rejecting replicated entries"
          description: >-
            A member's clock is more than maximum_clock_offset ahead, or this node is out of memory. Check
            time synchronization on all machines first.

      - alert: GridCacheClockBehind
        expr: gridcache_clock_correction_seconds > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The wall clock of {{ $labels.instance }} is behind the cluster's"
          description: >-
            The node follows the time of the others. Check time synchronization on all machines.

      - alert: GridCacheMemoryTooSmall
        expr: rate(gridcache_ghost_hits_total[30m]) > 0.1 * rate(gridcache_accepted_writes_total[30m])
        for: 30m
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }} is evicting entries that are still in use"
          description: >-
            More than 10% of writes are of recently evicted keys. Raise storage.max_memory_mb, or add a node.

      - alert: GridCacheSnapshotsFailing
        expr: gridcache_snapshot_failing == 1
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot save snapshots"
          description: >-
            The cache serves, but may start cold. The log event snapshot.failed and 'gridctl snapshot status'
            give the reason, such as a full disk or an unreachable bucket.

      - alert: GridCacheSnapshotHeld
        expr: gridcache_snapshot_held > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "The cluster of {{ $labels.instance }} runs without the entries of a snapshot"
          description: >-
            It has started cold, restored a part or lost members, so the snapshot is held. Find it with
            'gridctl snapshot list', and restore or remove it.

      - alert: GridCacheCertificateExpiring
        expr: gridcache_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.port }} certificate of {{ $labels.instance }} has less than 14 days left"
          description: >-
            New connections fail once it or its CA has expired. Renew the files and send SIGHUP. Lower the
            threshold for short-lived certificates.

      - alert: GridCacheClientsTurnedAway
        expr: increase(gridcache_rejected_clients_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is rejecting client connections"
          description: Raise resp.max_clients and the open file limit, or pool connections in the clients.
