runbook: examples/too-many-series
title: Find out what fills Prometheus with series
description: Shows the metrics, labels and jobs with the most series.
risk: read-only
params:
  prometheus: { type: string, default: "http://127.0.0.1:9090" }
  limit: { type: int, min: 1, default: 1000000, description: The most series that it should hold }
defaults: { hosts: controller }

steps:
  - id: see
    look:
      series:
        http: &status "{{params.prometheus}}/api/v1/status/tsdb"
        parse: json
        value: result.body.data.headStats.numSeries
      by_metric: { http: *status, parse: json, value: result.body.data.seriesCountByMetricName }
      values_by_label: { http: *status, parse: json, value: result.body.data.labelValueCountByLabelName }
      by_job:
        http:
          url: "{{params.prometheus}}/api/v1/query"
          query: { query: 'sort_desc(topk(5, sum by (job) (scrape_samples_post_metric_relabeling{job=~".+"})))' }
        parse: json
        value: result.body.data.result.map(r => [r.metric.job, r.value[1]])
  - id: unread
    when: known(outputs.see.series) == null
    end: { as: handed-over, message: Prometheus did not tell its number of series. Check that it runs. }
  - id: few
    when: outputs.see.series <= params.limit
    end: { as: done, message: "Prometheus holds {{outputs.see.series}} series, which is within the limit." }
  - id: many
    end:
      as: handed-over
      message: >-
        Prometheus holds {{outputs.see.series}} series. Ask the owner of the largest metric to drop the label with the
        most values, or set a `sample_limit` for its job.

outputs:
  by_job: known(outputs.see.by_job)
