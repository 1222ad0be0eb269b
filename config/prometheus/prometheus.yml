# Scrapes the nodes of ../three-nodes and loads alerts.yml: prometheus --config.file config/prometheus/prometheus.yml
# To scrape nodes on other machines, set broker.http.host = "0.0.0.0".
global:
  scrape_interval: 15s
rule_files: [alerts.yml]
scrape_configs:
  - job_name: actorbroker
    # A secured cluster: actorbroker users set prometheus; actorbroker acls allow prometheus describe --cluster
    # basic_auth: { username: prometheus, password_file: /etc/prometheus/actorbroker.password }
    # With broker.http.tls = on:
    # scheme: https
    # tls_config: { ca_file: /etc/prometheus/authority.crt }
    static_configs:
      - targets: ["127.0.0.1:9644", "127.0.0.1:9645", "127.0.0.1:9646"]
