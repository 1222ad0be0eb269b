# Alerts for operators. Each job is one cluster. docs/monitoring.md describes the metrics.
groups:
  - name: actorbroker
    rules:
      - alert: BrokerNodeDown
        expr: up{job=~"actorbroker.*"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.instance }} does not answer"
          description: "Others lead its partitions where there are replicas. Start it again, or replace it."

      - alert: BrokerPartitionsOffline
        expr: max by (job) (actorbroker_partition_offline) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} have no leader"
          description: "Nobody can write or read them until most of their replicas are back. `actorbroker cluster describe` names them."

      - alert: BrokerMetadataWithoutLeader
        expr: sum by (job) (actorbroker_metadata_leader) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Nobody leads the metadata of {{ $labels.job }}"
          description: "Records go on; topics cannot be changed and partitions without a leader stay so. Most of the voters have to be there."

      - alert: BrokerProducersRefused
        expr: sum by (job) (actorbroker_partition_under_min_in_sync) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} refuse producers with acks=all"
          description: "Fewer replicas are in sync than the topic's min.insync.replicas."

      - alert: BrokerPartitionsFenced
        expr: actorbroker_partition_fenced > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.instance }} are offline after a storage error"
          description: "/health and the node's log name them and the error. After a full disk, free space: they recover by themselves. Otherwise fix the disk, and restart the node."

      - alert: BrokerPartitionsUnderReplicated
        expr: sum by (job) (actorbroker_partition_under_replicated) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} have replicas that are offline or lagging"
          description: "One more loss may take them offline."

      - alert: BrokerDiskNearlyFull
        expr: actorbroker_disk_free_bytes / actorbroker_disk_limit_bytes < 0.1 or predict_linear(actorbroker_disk_free_bytes[6h], 24 * 3600) < 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full, or will be within a day"
          description: "A full disk fences partitions. Keep less (retention.ms, retention.bytes), or give the node more room."

      - alert: BrokerDiskFull
        expr: actorbroker_disk_full > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} refuses producers: its disk is nearly full"
          description: "Free disk space, or keep less (retention.ms, retention.bytes); it goes on by itself."

      - alert: BrokerUploadsLag
        expr: actorbroker_object_store_upload_lag_seconds > 300 or actorbroker_object_store_failing > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Uploads of {{ $labels.instance }} to the object store fail or lag"
          description: "Its disk fills, and a restore would lose more. `actorbroker doctor` names the cause."

      - alert: BrokerClockSuspect
        expr: actorbroker_clock_suspect > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.instance }} is skewed or has jumped"
          description: "Check its time synchronization. A single node accepts a jump after broker.clock.jump-delay; see `actorbroker doctor`."

      - alert: BrokerObjectLost
        expr: actorbroker_object_store_lost > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Readers of {{ $labels.instance }} have hit a missing or damaged object"
          description: "Consumers stop at its records. `actorbroker doctor` names the object and the remedy."

      - alert: BrokerClientsWaitForMemory
        expr: min_over_time(actorbroker_memory_waiting[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Clients of {{ $labels.instance }} wait for memory ({{ $labels.pool }})"
          description: "They are slowed down. Raise broker.kafka.in-flight-bytes-total-max or reply-bytes-total-max, or spread the load."

      - alert: BrokerProduceSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(actorbroker_request_duration_seconds_bucket{request="Produce"}[5m]))) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "One of a hundred produce requests to {{ $labels.instance }} takes longer than {{ $value | humanizeDuration }}"
          description: "Look at its disk, and at followers that are behind (actorbroker_partition_replica_lag)."

      - alert: ConsumerGroupStands
        expr: >-
          sum by (job, group, topic) (actorbroker_consumer_group_lag) > 0
          and sum by (job, group, topic) (changes(actorbroker_consumer_group_offset[10m])) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Group {{ $labels.group }} does not go on in {{ $labels.topic }}: {{ $value }} records wait"
          description: "Its consumers are away, or do not commit. In a quiet topic, a lag of a few may be offsets without records, after a move or an election."

      - alert: ConnectorStuck
        expr: actorbroker_connector_stuck > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Connector {{ $labels.connector }} fails, or does not go on"
          description: "actorbroker connect status says why."

      - alert: ConnectorAlarm
        expr: actorbroker_connector_alarm > 0
        labels: { severity: critical }
        annotations:
          summary: "The source of connector {{ $labels.connector }} needs somebody"
          description: "actorbroker connect status says what. A replication slot that holds back too much is dropped at its limit."
