# Merge this into your Prometheus configuration, and list every agent's restapi.connect_address.
# A cluster of matriarch init has TLS: give both jobs "scheme: https" and "tls_config: {ca_file: ca.crt}".
global:
  scrape_interval: 15s
  evaluation_interval: 15s
rule_files: [alerts.yml]
scrape_configs:
  # Each member's own state, under Patroni's names.
  - job_name: matriarch
    static_configs: &agents
      - targets: ['10.0.0.1:8008', '10.0.0.2:8008', '10.0.0.3:8008']
  # The result of matriarchctl check. The agent asks the other members, for 8 s at most.
  - job_name: matriarch-check
    metrics_path: /ha/metrics
    static_configs: *agents
