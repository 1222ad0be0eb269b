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
      - series: 'actorbroker_clock_suspect{job="actorbroker", instance="one"}'
        values: "0x20 1x39"
      - series: 'actorbroker_clock_suspect{job="actorbroker", instance="two"}'
        values: "0x60"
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
          - labels: '{alertname="BrokerClockSuspect", instance="one"}'
            value: 1
          - labels: '{alertname="BrokerObjectLost", instance="one"}'
            value: 1
          - labels: '{alertname="BrokerClientsWaitForMemory", instance="one"}'
            value: 1
          - labels: '{alertname="ConsumerGroupStands", group="billing"}'
            value: 1
