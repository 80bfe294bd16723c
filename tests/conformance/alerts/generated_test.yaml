# Tests the generated rules, with the default windows, for the project in promtool_test.py.
rule_files: [generated.yaml]
tests:
  - name: errors over HTTP and gRPC and at the gateway add up, and the short window ends the alert
    interval: 30s
    input_series:
      - series: 'http_server_request_duration_seconds_count{job="order",http_response_status_code="200"}'
        values: 0+300x60
      - series: 'http_server_request_duration_seconds_count{job="order",http_response_status_code="404"}'
        values: 0+90x60
      - series: 'http_server_request_duration_seconds_count{job="order",http_response_status_code="500"}'
        values: 0+30x20 600x40
      - {series: 'grpc_server_handled_total{job="order",grpc_code="NotFound"}', values: 0+120x60}
      - {series: 'grpc_server_handled_total{job="order",grpc_code="Internal"}', values: 0+30x20 600x40}
      - series: 'grpc_server_handled_total{job="order",grpc_service="grpc.health.v1.Health",grpc_code="OK"}'
        values: 0+999x60
      - series: 'gateway_upstream_failures_total{service="gateway",exported_service="order",code="UNAVAILABLE"}'
        values: 0+30x20 600x40
    alert_rule_test:
      - {alertname: ServiceFailing, eval_time: 2m}
      - alertname: ServiceFailing
        eval_time: 5m
        exp_alerts:
          - exp_labels: {service: order, severity: critical, long_window: 1h, short_window: 5m}
            exp_annotations:
              summary: order is failing requests
              description: 15% of the requests to order failed in the last 1h. The objective allows 0.1%.
    promql_expr_test:
      - {expr: 'ALERTS{long_window="1h"}', eval_time: 20m}
  - name: without metrics of its own, the larger of the gateway's and the spans' figures counts
    interval: 30s
    input_series:
      - {series: 'gateway_attempts_total{target="order",status="200"}', values: 0+60x20}
      - {series: 'gateway_attempts_total{target="order",status="502"}', values: 0+60x20}
      - {series: 'gateway_attempts_total{target="order",status="timeout"}', values: 0+30x20}
      - {series: 'gateway_upstream_failures_total{exported_service="order",code="DEADLINE_EXCEEDED"}', values: 0+30x20}
      - series: 'traces_spanmetrics_calls_total{service="order",span_kind="SPAN_KIND_SERVER",span_name="GET /a"}'
        values: 0+240x20
      - series: 'traces_spanmetrics_calls_total{service="order",span_kind="SPAN_KIND_SERVER",status_code="STATUS_CODE_ERROR"}'
        values: 0+30x20
      - series: 'traces_spanmetrics_calls_total{service="order",span_kind="SPAN_KIND_SERVER",span_name="GET /health"}'
        values: 0+999x20
      - {series: 'traces_spanmetrics_calls_total{service="order",span_kind="SPAN_KIND_CLIENT"}', values: 0+999x20}
      - {series: 'gateway_attempt_seconds_count{target="batch"}', values: 0+120x20}
      - {series: 'gateway_attempt_seconds_bucket{target="batch",le="1"}', values: 0+30x20}
      - {series: 'traces_spanmetrics_latency_count{service="batch",span_kind="SPAN_KIND_SERVER"}', values: 0+240x20}
      - {series: 'traces_spanmetrics_latency_bucket{service="batch",span_kind="SPAN_KIND_SERVER",le="1"}', values: 0+210x20}
    promql_expr_test:
      - {expr: 'sum(service:requests:rate2m30s)', eval_time: 5m, exp_samples: [{labels: "{}", value: 10}]}
      - {expr: 'sum(service:failed_requests:rate2m30s)', eval_time: 5m, exp_samples: [{labels: "{}", value: 3}]}
      - {expr: 'sum(service:timed_requests:rate2m30s)', eval_time: 5m, exp_samples: [{labels: "{}", value: 8}]}
      - {expr: 'sum(service:slow_requests:rate2m30s)', eval_time: 5m, exp_samples: [{labels: "{}", value: 3}]}
  - name: beside a service's own metrics, those of the gateway and the spans do not count
    interval: 30s
    input_series:
      - {series: 'http_server_request_duration_seconds_count{job="batch",http_response_status_code="200"}', values: 0+60x20}
      - {series: 'http_server_request_duration_seconds_bucket{job="batch",le="1"}', values: 0+60x20}
      - {series: 'gateway_attempts_total{target="batch",status="500"}', values: 0+90x20}
      - {series: 'gateway_attempt_seconds_count{target="batch"}', values: 0+90x20}
      - {series: 'gateway_attempt_seconds_bucket{target="batch",le="1"}', values: 0x20}
      - series: 'traces_spanmetrics_calls_total{service="batch",span_kind="SPAN_KIND_SERVER",status_code="STATUS_CODE_ERROR"}'
        values: 0+90x20
    promql_expr_test:
      - {expr: 'sum(service:requests:rate2m30s)', eval_time: 5m, exp_samples: [{labels: "{}", value: 2}]}
      - {expr: 'sum(service:failed_requests:rate2m30s)', eval_time: 5m, exp_samples: [{labels: "{}", value: 0}]}
      - {expr: 'sum(service:timed_requests:rate2m30s)', eval_time: 5m, exp_samples: [{labels: "{}", value: 2}]}
      - {expr: 'sum(service:slow_requests:rate2m30s)', eval_time: 5m, exp_samples: [{labels: "{}", value: 0}]}
  - name: few requests page nobody, even if many of them fail
    interval: 30s
    input_series:
      - series: 'http_server_request_duration_seconds_count{job="order",http_response_status_code="200"}'
        values: 0+1x60
      - series: 'http_server_request_duration_seconds_count{job="order",http_response_status_code="500"}'
        values: 0x30 2x29
      - {series: 'grpc_server_handled_total{job="batch",grpc_code="Internal"}', values: 0x30 10x29}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="ServiceFailing"}', eval_time: 17m}
  - name: an objective of 90% still pages for an outage
    interval: 30s
    input_series:
      - {series: 'grpc_server_handled_total{job="batch",grpc_code="Internal"}', values: 0+30x20}
    promql_expr_test:
      - {expr: 'count(ALERTS{service="batch",long_window="1h",alertstate="firing"})', eval_time: 5m, exp_samples: [{labels: "{}", value: 1}]}
  - name: a threshold between two bounds is interpolated, and a whole one matches both spellings
    interval: 30s
    input_series:
      - {series: 'http_server_request_duration_seconds_bucket{job="order",le="0.25"}', values: 0+50x20}
      - {series: 'http_server_request_duration_seconds_bucket{job="order",le="0.5"}', values: 0+100x20}
      - {series: 'http_server_request_duration_seconds_count{job="order"}', values: 0+100x20}
      - {series: 'grpc_server_handling_seconds_count{job="order",grpc_type="bidi_stream"}', values: 0+100x20}
      - series: 'grpc_server_handling_seconds_bucket{job="batch",grpc_type="unary",le="1",instance="a"}'
        values: 0+100x20
      - series: 'grpc_server_handling_seconds_bucket{job="batch",grpc_type="unary",le="1.0",instance="b"}'
        values: 0+100x20
      - {series: 'grpc_server_handling_seconds_count{job="batch",grpc_type="unary"}', values: 0+200x20}
    alert_rule_test:
      - alertname: ServiceSlow
        eval_time: 5m
        exp_alerts:
          - exp_labels: {service: order, severity: critical, long_window: 1h, short_window: 5m}
            exp_annotations:
              summary: order is slow
              description: 40% of the requests to order took longer than 300ms in the last 1h. The objective allows 1%.
  - name: absent series are not taken for good news
    interval: 1m
    input_series:
      - {series: 'up{job="order",instance="a"}', values: 0x40}
      - {series: 'up{job="order",instance="b"}', values: 1x40}
      - {series: 'up{job="batch"}', values: 1 1 stale}
    alert_rule_test:
      - {alertname: ServiceDown, eval_time: 2m}
      - alertname: ServiceDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: {service: batch, severity: critical}
            exp_annotations: {summary: batch is down, description: No instance of batch has answered a scrape for 1m.}
    promql_expr_test:
      - {expr: 'count(ALERTS{alertname="ServiceMetricsAbsent",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: "{}", value: 2}]}
  - name: a service without objectives stays down after its target has vanished
    interval: 1m
    input_series:
      - {series: 'up{job="plain"}', values: 1 1 stale}
    promql_expr_test:
      - {expr: 'count(ALERTS{service="plain",alertstate="firing"})', eval_time: 30m, exp_samples: [{labels: "{}", value: 1}]}
