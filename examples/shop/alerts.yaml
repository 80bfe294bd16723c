# The shop with objectives, which docs/operate/alerts.md explains. The windows are seconds long, so that a fault shows
# at once. A real project keeps the defaults, and needs only the `slo` lines and a receiver.
telemetry:
  metrics:
    scrape: {interval: 500ms}
  analysis:
    span_metrics: {interval: 1s}
  alerts:
    evaluation_interval: 500ms
    generated_rules:
      down_for: 2s
      rate_window: 3s
      min_requests: 10
      windows: [{long: 10s, short: 2s, factor: 14.4, for: 1s}]
    # Only the rules send here, so that they can be seen at work.
    problems: {enabled: false}
    route: {group_wait: 2s, group_interval: 1s}
    # Without receivers, alerts are logged.
    # receivers: [{name: team, webhook_configs: [{url: "http://127.0.0.1:9000/alerts"}]}]

gateway:
  routes:
    - {path_prefix: /api/orders, methods: [GET, POST], service: order}
    - {path_prefix: /api/products, methods: [GET], service: inventory}
    - path_prefix: /api/accounts
      methods: [GET]
      service: payment
      split: [{service: payment-v2, percent: 0, headers: {x-release: v2}}]

services:
  - {name: user, program: shop-user, slo: {availability: 99.9, latency: 300ms}}
  - {name: inventory, program: shop-inventory, slo: {availability: 99.9, latency: 300ms}}
  - {name: payment, program: shop-payment, slo: {availability: 99.9, latency: 300ms}}
  - {name: points, program: shop-points, slo: {availability: 99.9, latency: 300ms}}
  - {name: logistics, program: shop-logistics, slo: {availability: 99.9, latency: 300ms}}
  - {name: order, program: shop-order, slo: {availability: 99.9, latency: 1s}}
  # A release has the objectives of its service.
  - {name: payment-v2, program: shop-payment-faulty, release_of: payment}
