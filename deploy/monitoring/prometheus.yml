# Prometheus configuration for a three-node cluster. Put covey.rules.yml in the same directory.
# To expose a node's metrics, add this to its covey.toml: admin_listen = "0.0.0.0:3909"
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [covey.rules.yml]
scrape_configs:
  - job_name: covey # the rules and the dashboard depend on this name
    static_configs:
      - targets: ["pi1:3909", "pi2:3909", "pi3:3909"]
# To deliver alerts, configure an Alertmanager, such as Debian's prometheus-alertmanager:
# alerting: {alertmanagers: [{static_configs: [{targets: ["localhost:9093"]}]}]}
