# promtool test rules config/prometheus/alerts.test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: 'up{job="actorbroker", instance="one"}'
        values: "1x60"
      - series: 'up{job="actorbroker", instance="two"}'
        values: "1x4 0x55"
      - series: 'actorbroker_metadata_leader{job="actorbroker", instance="one"}'
        values: "1x60"
      - series: 'actorbroker_partition_offline{job="actorbroker", instance="one"}'
        values: "0x4 3x5 0x50"
      - series: 'actorbroker_partition_under_replicated{job="actorbroker", instance="one"}'
        values: "0x4 7x55"
      - series: 'actorbroker_partition_under_min_in_sync{job="actorbroker", instance="one"}'
        values: "0x60"
      - series: 'actorbroker_partition_fenced{job="actorbroker", instance="one"}'
        values: "0x60"
      - series: 'actorbroker_disk_limit_bytes{job="actorbroker", instance="one"}'
        values: "1000x60"
      - series: 'actorbroker_disk_free_bytes{job="actorbroker", instance="one"}'
        values: "90x60"
      - series: 'actorbroker_object_store_upload_lag_seconds{job="actorbroker", instance="one"}'
        values: "0+60x60"
      - series: 'actorbroker_peer_broken_links{job="actorbroker", instance="one", port="kafka"}'
        values: "0x20 1x39"
      - series: 'actorbroker_peer_broken_links{job="actorbroker", instance="one", port="akka"}'
        values: "0x60"
      - series: 'actorbroker_certificate_remaining_seconds{job="actorbroker", instance="one"}'
        values: "1815000-60x60"
      - series: 'actorbroker_clock_suspect{job="actorbroker", instance="one"}'
        values: "0x20 1x39"
      - series: 'actorbroker_clock_suspect{job="actorbroker", instance="two"}'
        values: "0x60"
      - series: 'actorbroker_disk_slow{job="actorbroker", instance="one"}'
        values: "0x20 1x39"
      - series: 'actorbroker_damage_open{job="actorbroker", instance="one"}'
        values: "0x20 1x39"
      - series: 'actorbroker_damage_found_total{job="actorbroker", instance="one"}'
        values: "0x20 1x39"
      - series: 'actorbroker_scrub_overdue_seconds{job="actorbroker", instance="one"}'
        values: "0x20 1x39"
      - series: 'actorbroker_schema_violations_total{job="actorbroker", instance="one", topic="orders", action="reject"}'
        values: "0x20 1+1x39"
      - series: 'actorbroker_schema_unchecked_total{job="actorbroker", instance="one", topic="orders"}'
        values: "0x20 1+1x39"
      - series: 'actorbroker_object_store_lost{job="actorbroker", instance="one"}'
        values: "0x20 1x39"
      - series: 'actorbroker_memory_waiting{job="actorbroker", instance="one", pool="replies"}'
        values: "0x20 2x39"
      - series: 'actorbroker_consumer_group_lag{job="actorbroker", instance="one", group="billing", topic="orders", partition="0"}'
        values: "5+1x60"
      - series: 'actorbroker_consumer_group_offset{job="actorbroker", instance="one", group="billing", topic="orders", partition="0"}'
        values: "5x60"
      - series: 'actorbroker_consumer_group_lag{job="actorbroker", instance="one", group="reports", topic="orders", partition="0"}'
        values: "5x60"
      - series: 'actorbroker_consumer_group_offset{job="actorbroker", instance="one", group="reports", topic="orders", partition="0"}'
        values: "0+9x60"
    promql_expr_test:
      - expr: count by (alertname, instance, group) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - labels: '{alertname="BrokerNodeDown", instance="two"}'
            value: 1
          - labels: '{alertname="BrokerPartitionsOffline"}'
            value: 1
      - expr: count by (alertname, instance, group) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - labels: '{alertname="BrokerNodeDown", instance="two"}'
            value: 1
          - labels: '{alertname="BrokerPartitionsUnderReplicated"}'
            value: 1
          - labels: '{alertname="BrokerDiskNearlyFull", instance="one"}'
            value: 1
          - labels: '{alertname="BrokerUploadsLag", instance="one"}'
            value: 1
          - labels: '{alertname="BrokerCertificateExpiring", instance="one"}'
            value: 1
          - labels: '{alertname="BrokerLinkBroken", instance="one"}'
            value: 1
          - labels: '{alertname="BrokerClockSuspect", instance="one"}'
            value: 1
          - labels: '{alertname="BrokerDiskSlow", instance="one"}'
            value: 1
          - labels: '{alertname="BrokerDamageNotRepaired", instance="one"}'
            value: 1
          - labels: '{alertname="BrokerDamageFound", instance="one"}'
            value: 1
          - labels: '{alertname="BrokerScrubOverdue", instance="one"}'
            value: 1
          - labels: '{alertname="SchemaViolations"}'
            value: 1
          - labels: '{alertname="SchemaValidationUnavailable", instance="one"}'
            value: 1
          - labels: '{alertname="BrokerObjectLost", instance="one"}'
            value: 1
          - labels: '{alertname="BrokerClientsWaitForMemory", instance="one"}'
            value: 1
          - labels: '{alertname="ConsumerGroupStands", group="billing"}'
            value: 1

  # Discovered targets. One pod of "a" disappears, "b" loses all pods, and the offline node of "c" is still a target.
  - interval: 1m
    input_series:
      - series: 'up{job="actorbroker/a", instance="kafka-0"}'
        values: "1x30"
      - series: 'up{job="actorbroker/a", instance="kafka-1"}'
        values: "1x4 stale"
      - series: 'actorbroker_node_count{job="actorbroker/a", instance="kafka-0", state="offline"}'
        values: "0x4 1x25"
      - series: 'up{job="actorbroker/b", instance="kafka-0"}'
        values: "1x4 stale"
      - series: 'up{job="actorbroker/c", instance="kafka-0"}'
        values: "1x30"
      - series: 'up{job="actorbroker/c", instance="kafka-1"}'
        values: "1x4 0x25"
      - series: 'actorbroker_node_count{job="actorbroker/c", instance="kafka-0", state="offline"}'
        values: "0x4 1x25"
    promql_expr_test:
      - expr: ALERTS
        eval_time: 4m
        exp_samples: []
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - labels: '{alertname="BrokerNodeMissing", job="actorbroker/a"}'
            value: 1
          - labels: '{alertname="BrokerClusterMissing", job="actorbroker/b"}'
            value: 1
          - labels: '{alertname="BrokerNodeDown", job="actorbroker/c"}'
            value: 1

  # No pod has ever run.
  - interval: 1m
    input_series:
      - series: 'up{job="other", instance="one"}'
        values: "1x10"
    alert_rule_test:
      - alertname: BrokerClusterMissing
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              runbook_url: docs/reference/runbook.md#cluster-missing
              summary: Prometheus finds no node of any ActorBroker cluster
              description: "No pod runs, or service discovery is broken. If the cluster was removed on purpose, silence this for a day."

  # A node sets data aside.
  - interval: 1m
    input_series:
      - series: 'actorbroker_trash_alarms{job="actorbroker", instance="one"}'
        values: "0 1 1"
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertname="BrokerDataSetAside", alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - labels: '{alertname="BrokerDataSetAside"}'
            value: 1

  # A node stores a dead letter unchecked.
  - interval: 1m
    input_series:
      - series: 'actorbroker_unchecked_alarms{job="actorbroker", instance="one"}'
        values: "0 1 1"
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertname="BrokerRecordsUnchecked", alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - labels: '{alertname="BrokerRecordsUnchecked"}'
            value: 1
