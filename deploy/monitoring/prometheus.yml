# Prometheus for a cluster of three boxes. Beside it stands covey.rules.yml.
# Each box serves its numbers when its covey.toml has: admin_listen = "0.0.0.0:3909"
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [covey.rules.yml]
scrape_configs:
  - job_name: covey # the rules and the dashboard look for this name
    static_configs:
      - targets: ["pi1:3909", "pi2:3909", "pi3:3909"]
# What sends the alerts on, such as Debian's prometheus-alertmanager:
# alerting: {alertmanagers: [{static_configs: [{targets: ["localhost:9093"]}]}]}
