kit: monitoring
description: The kit web, and a host with Prometheus and Alertmanager
extends: web
optional: true

programs:
  prometheus: { package: prometheus }
  prometheus-alertmanager: { package: prometheus-alertmanager }
  amtool: { package: prometheus-alertmanager }

groups:
  monitor: { count: 1, required: true }
values:
  monitor: { run: "echo {{first(groups.monitor).address}}", output: public }

files:
  /etc/prometheus.yml:
    hosts: monitor
    content: |
      global: { scrape_interval: 2s }
      scrape_configs:
        - { job_name: prometheus, static_configs: [ { targets: [ "127.0.0.1:9090" ] } ] }
        - job_name: web
          static_configs: [ { targets: [ {{#each groups.web}}"{{address}}:8080", {{/each}}] } ]
  /etc/alertmanager.yml: { hosts: monitor, content: "{ route: { receiver: nobody }, receivers: [ { name: nobody } ] }\n" }
  /srv/web/releases/1/metrics: { hosts: web, content: "requests_total 0\n" }

services:
  prometheus:
    hosts: monitor
    command: prometheus --config.file=/etc/prometheus.yml --storage.tsdb.path=/var/lib/prometheus
  alertmanager:                # without a cluster, it does not gossip
    hosts: monitor
    command: >-
      prometheus-alertmanager --config.file=/etc/alertmanager.yml --storage.path=/var/lib/alertmanager
      --cluster.listen-address=

setup:
  listen: { hosts: monitor, until: exec 3<>/dev/tcp/127.0.0.1/9090 4<>/dev/tcp/127.0.0.1/9093 }
