drill: examples/too-many-series
title: A web server exports a series for each user
runbook: examples/too-many-series
params: { prometheus: "http://{{values.monitor}}:9090", limit: 3000 }
expect: { outcome: handed-over, step: many, outputs: { by_job: [ [ web, "5000" ], [ prometheus, "*" ] ] } }

lab: { kit: monitoring, hosts: { web-1: { groups: [ web ] }, monitor-1: { groups: [ monitor ] } } }

faults:
  - run: { hosts: web, command: "seq -f 'requests_total{user_id=\"%g\"} 1' 5000 >/srv/web/current/metrics" }
  - wait:
      hosts: monitor
      until: >-
        promtool query instant http://127.0.0.1:9090 'scrape_samples_post_metric_relabeling{job="web"}' | grep '=> 5000'

variants:
  - { name: the series are few, faults: [], expect: { outcome: ok } }
  - name: Prometheus is down
    faults: [ { stop: { hosts: monitor, service: prometheus } } ]
    expect: { outcome: handed-over, step: unread }
