# Scrapes the nodes of ../container/compose.yaml and evaluates the alerts.

global:
  scrape_interval: 15s

rule_files: [gridcache-alerts.yml]

scrape_configs:
  - job_name: gridcache
    static_configs:
      - targets: ["a:7980", "b:7980", "c:7980"]
