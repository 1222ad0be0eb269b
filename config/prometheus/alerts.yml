# Alerts for operators. Each job is one cluster. docs/monitoring.md describes the metrics, and how to make each runbook_url a link.
# `actorbroker doctor --explain ALERT` prints the same section of the runbook.
groups:
  - name: actorbroker
    rules:
      - alert: BrokerNodeDown
        expr: up{job=~"actorbroker.*"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook_url: docs/reference/runbook.md#node-away
          summary: "Node {{ $labels.instance }} does not answer"
          description: "Others lead its partitions where there are replicas. Start it again, or replace it."

      # Service discovery drops a pod that is gone or pending, so it has no `up` series. The cluster still counts its node.
      - alert: BrokerNodeMissing
        expr: >-
          max by (job) (actorbroker_node_count{state="offline"})
          - (count by (job) (up == 0) or 0 * count by (job) (up)) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook_url: docs/reference/runbook.md#node-away
          summary: "{{ $value }} nodes of {{ $labels.job }} are offline, and no failed scrape reports them"
          description: "`actorbroker cluster nodes` names them. Look for a pod that is pending or gone, or decommission the node."

      # The first part finds one cluster among several, for a day. The second lasts while there is no cluster at all.
      - alert: BrokerClusterMissing
        expr: >-
          (count by (job) (last_over_time(up{job=~"actorbroker.*"}[1d])) unless on (job) up)
          or (absent(up{job=~"actorbroker.*"}) unless on () last_over_time(up{job=~"actorbroker.*"}[1d]))
        for: 2m
        labels: { severity: critical }
        annotations:
          runbook_url: docs/reference/runbook.md#cluster-missing
          summary: 'Prometheus finds no node of {{ or $labels.job "any ActorBroker cluster" }}'
          description: "No pod runs, or service discovery is broken. If the cluster was removed on purpose, silence this for a day."

      - alert: BrokerPartitionsOffline
        expr: max by (job) (actorbroker_partition_offline) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          runbook_url: docs/reference/runbook.md#offline
          summary: "{{ $value }} partitions of {{ $labels.job }} have no leader"
          description: "Nobody can write or read them until most of their replicas are back. `actorbroker cluster describe` names them."

      - alert: BrokerMetadataWithoutLeader
        expr: sum by (job) (actorbroker_metadata_leader) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          runbook_url: docs/reference/runbook.md#no-metadata-leader
          summary: "Nobody leads the metadata of {{ $labels.job }}"
          description: "Records go on; topics cannot be changed and partitions without a leader stay so. Most of the voters have to be there."

      - alert: BrokerProducersRefused
        expr: sum by (job) (actorbroker_partition_under_min_in_sync) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          runbook_url: docs/reference/runbook.md#too-few-in-sync
          summary: "{{ $value }} partitions of {{ $labels.job }} refuse producers with acks=all"
          description: "Fewer replicas are in sync than the topic's min.insync.replicas."

      - alert: BrokerPartitionsFenced
        expr: actorbroker_partition_fenced > 0
        labels: { severity: critical }
        annotations:
          runbook_url: docs/reference/runbook.md#storage-error
          summary: "{{ $value }} partitions of {{ $labels.instance }} are offline after a storage error"
          description: "/health and the node's log name them and the error. They recover by themselves once the disk works. Free space, repair the disk, or drain the node."

      - alert: BrokerPartitionsUnderReplicated
        expr: sum by (job) (actorbroker_partition_under_replicated) > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          runbook_url: docs/reference/runbook.md#under-replicated
          summary: "{{ $value }} partitions of {{ $labels.job }} have replicas that are offline or lagging"
          description: "One more loss may take them offline."

      - alert: BrokerDiskNearlyFull
        expr: actorbroker_disk_free_bytes / actorbroker_disk_limit_bytes < 0.1 or predict_linear(actorbroker_disk_free_bytes[6h], 24 * 3600) < 0
        for: 15m
        labels: { severity: warning }
        annotations:
          runbook_url: docs/reference/runbook.md#disk-nearly-full
          summary: "The disk of {{ $labels.instance }} is nearly full, or will be within a day"
          description: "A full disk fences partitions. Keep less (retention.ms, retention.bytes), or give the node more room."

      - alert: BrokerDiskFull
        expr: actorbroker_disk_full > 0
        labels: { severity: critical }
        annotations:
          runbook_url: docs/reference/runbook.md#disk-full
          summary: "{{ $labels.instance }} refuses producers: its disk is nearly full"
          description: "Free disk space, or keep less (retention.ms, retention.bytes); it goes on by itself."

      - alert: BrokerUploadsLag
        expr: actorbroker_object_store_upload_lag_seconds > 300 or actorbroker_object_store_failing > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook_url: docs/reference/runbook.md#object-store
          summary: "Uploads of {{ $labels.instance }} to the object store fail or lag"
          description: "Its disk fills, and a restore would lose more. `actorbroker doctor` names the cause."

      - alert: BrokerDataSetAside
        expr: actorbroker_trash_alarms > 0
        labels: { severity: critical }
        annotations:
          runbook_url: docs/reference/runbook.md#set-aside
          summary: "{{ $labels.instance }} may have lost records, has set data aside, or has gone back in time"
          description: "Topics may lack acknowledged records. `actorbroker doctor` names the cause and the remedy."

      - alert: BrokerRecordsUnchecked
        expr: actorbroker_unchecked_alarms > 0
        labels: { severity: warning }
        annotations:
          runbook_url: docs/reference/runbook.md#unchecked-records
          summary: "{{ $labels.instance }} has stored dead letters without validating their schemas"
          description: "`actorbroker doctor` names the topic and the remedy."

      - alert: BrokerUpgradeNotFinalized
        expr: max by (job) (last_over_time(actorbroker_upgrade_pending[1h])) > 0
        for: 7d
        labels: { severity: warning }
        annotations:
          runbook_url: docs/reference/runbook.md#upgrade-pending
          summary: "An upgrade has waited for a week"
          description: "New features are off until you run actorbroker cluster upgrade finalize, which ends the possibility of a rollback."

      - alert: BrokerDiskSlow
        expr: actorbroker_disk_slow > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook_url: docs/reference/runbook.md#slow-disk
          summary: "The disk of {{ $labels.instance }} is far slower than the others"
          description: "Other nodes lead its partitions meanwhile. Check or replace the disk; `actorbroker doctor` shows the latencies."

      - alert: BrokerLinkBroken
        expr: actorbroker_peer_broken_links > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook_url: docs/reference/runbook.md#kafka-link-broken
          summary: "{{ $labels.instance }} cannot reach the {{ $labels.port }} port of a running node"
          description: "`actorbroker doctor` names the link. Check the network and the firewalls between the two nodes."

      - alert: BrokerCertificateExpiring
        expr: actorbroker_certificate_remaining_seconds < 21 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          runbook_url: docs/reference/runbook.md#certificate-expiring
          summary: "The TLS certificate of {{ $labels.instance }} expires within three weeks, or has expired"
          description: "Renew the file in broker.security.certificate; the running node reloads it. `actorbroker doctor` shows the date."

      - alert: BrokerClockSuspect
        expr: actorbroker_clock_suspect > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          runbook_url: docs/reference/runbook.md#clock
          summary: "The clock of {{ $labels.instance }} is skewed or has jumped"
          description: "Check its time synchronization. A single node accepts a jump after broker.clock.jump-delay; see `actorbroker doctor`."

      - alert: BrokerDamageNotRepaired
        expr: actorbroker_damage_open > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          runbook_url: docs/reference/runbook.md#damage
          summary: "{{ $labels.instance }} has damaged records without a good copy"
          description: "Consumers stop at them. `actorbroker doctor` names the partition, the offsets and the remedy."

      - alert: BrokerDamageFound
        expr: increase(actorbroker_damage_found_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          runbook_url: docs/reference/runbook.md#damage-repaired
          summary: "{{ $labels.instance }} has found damaged records"
          description: "Its disk or memory may be failing. `actorbroker why --kind damage` shows what was repaired."

      - alert: BrokerScrubOverdue
        expr: actorbroker_scrub_overdue_seconds > 0
        for: 10m
        labels: { severity: warning }
        annotations:
          runbook_url: docs/reference/runbook.md#scrub-overdue
          summary: "A scrub of {{ $labels.instance }} takes longer than its interval"
          description: "Damage stays unnoticed for longer. Raise broker.storage.scrub-rate or broker.storage.scrub-interval."

      - alert: SchemaViolations
        expr: sum by (job, topic, action) (increase(actorbroker_schema_violations_total[10m])) > 0
        labels: { severity: warning }
        annotations:
          runbook_url: docs/reference/runbook.md#schema-violations
          summary: "Producers send records to {{ $labels.topic }} that fail schema validation (action: {{ $labels.action }})"
          description: "`actorbroker lineage {{ $labels.topic }}` shows the producers and a sample of each."

      - alert: SchemaValidationUnavailable
        expr: rate(actorbroker_schema_unchecked_total[2m]) > 0
        for: 3m
        labels: { severity: warning }
        annotations:
          runbook_url: docs/reference/runbook.md#validation-unavailable
          summary: "{{ $labels.instance }} cannot validate the records of {{ $labels.topic }}"
          description: "Producers retry, unless the topic only warns. Check that __schemas has a leader,
            and the node's log for costly schemas."

      - alert: BrokerObjectLost
        expr: actorbroker_object_store_lost > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          runbook_url: docs/reference/runbook.md#object-lost
          summary: "A reader or a scrub of {{ $labels.instance }} has hit a missing or damaged object"
          description: "Consumers stop at its records. `actorbroker doctor` names the object and the remedy."

      - alert: BrokerClientsWaitForMemory
        expr: min_over_time(actorbroker_memory_waiting[5m]) > 0
        labels: { severity: warning }
        annotations:
          runbook_url: docs/reference/runbook.md#memory-wait
          summary: "Clients of {{ $labels.instance }} wait for memory ({{ $labels.pool }})"
          description: "They are slowed down. Raise broker.kafka.in-flight-bytes-total-max or reply-bytes-total-max, or spread the load."

      - alert: BrokerProduceSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(actorbroker_request_duration_seconds_bucket{request="Produce"}[5m]))) > 1
        for: 10m
        labels: { severity: warning }
        annotations:
          runbook_url: docs/reference/runbook.md#slow-produce
          summary: "One of a hundred produce requests to {{ $labels.instance }} takes longer than {{ $value | humanizeDuration }}"
          description: "Look at its disk, and at followers that are behind (actorbroker_partition_replica_lag)."

      - alert: ConsumerGroupStands
        expr: >-
          sum by (job, group, topic) (actorbroker_consumer_group_lag) > 0
          and sum by (job, group, topic) (changes(actorbroker_consumer_group_offset[10m])) == 0
        for: 10m
        labels: { severity: warning }
        annotations:
          runbook_url: docs/reference/runbook.md#nobody-reads
          summary: "Group {{ $labels.group }} does not go on in {{ $labels.topic }}: {{ $value }} records wait"
          description: "Its consumers are away, or do not commit. In a quiet topic, a lag of a few may be offsets without records, after a move or an election."

      - alert: ConnectorStuck
        expr: actorbroker_connector_stuck > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          runbook_url: docs/reference/runbook.md#connector-failing
          summary: "Connector {{ $labels.connector }} fails, or does not go on"
          description: "actorbroker connect status says why."

      - alert: ConnectorAlarm
        expr: actorbroker_connector_alarm > 0
        labels: { severity: critical }
        annotations:
          runbook_url: docs/reference/runbook.md#connector-alarm
          summary: "The source of connector {{ $labels.connector }} needs somebody"
          description: "actorbroker connect status says what. A replication slot that holds back too much is dropped at its limit."
