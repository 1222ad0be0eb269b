# promtool test rules config/prometheus/alerts-week.test.yml
# Alerts that wait for days. A file has one evaluation interval, and that of alerts.test.yml would evaluate every rule 10,000 times.
rule_files: [alerts.yml]
evaluation_interval: 30m
tests:
  # An upgrade that is never finalized.
  - interval: 30m
    input_series:
      - series: 'actorbroker_upgrade_pending{job="actorbroker", instance="one"}'
        values: "1x340"
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertname="BrokerUpgradeNotFinalized", alertstate="firing"})
        eval_time: 169h
        exp_samples:
          - labels: '{alertname="BrokerUpgradeNotFinalized"}'
            value: 1
