# The shop in events mode, with services that it can also do without: `skerry dev examples/shop/extended.yaml`.
gateway:
  openapi: true
  routes:
    - {path_prefix: /api/users, methods: [GET, PUT], service: user}
    - {path_prefix: /api/inventory, methods: [GET], service: inventory}
    - {path_prefix: /api/products, methods: [GET, PUT], service: inventory}
    - {path_prefix: /api/orders, methods: [GET, POST], service: order}
    - {path_prefix: /api/accounts, methods: [GET], service: payment}
    - {path_prefix: /api/payments, methods: [GET], service: payment}
    - {path_prefix: /api/points, methods: [GET, POST], service: points}
    - {path_prefix: /api/shipments, methods: [GET, POST], service: logistics}
    - {path_prefix: /api/reviews, methods: [GET], service: risk}
    - {path_prefix: /api/reports, methods: [GET], service: reports}

services:
  - {name: user, program: shop-user}
  - {name: inventory, program: shop-inventory}
  - {name: payment, program: shop-payment}
  - {name: points, program: shop-points}
  - {name: logistics, program: shop-logistics}
  - {name: order, program: shop-order, config: {mode: events}}
  # Reviews payments and stops suspicious orders. It runs only while there are payments to review.
  - name: risk
    program: shop-risk
    scale: {min: 0, max: 1, idle_timeout: 5s, lag: {topic: shop.payment}}
    config: {max_payment_cents: 200000, max_hourly_cents: 500000}
  # A Python service. Its sidecar registers it, delivers events to it and makes its calls.
  - name: reports
    command: [python3, reports/reports.py]
    health_check: http:/health
    sidecar:
      subscribe: [{topic: shop.orders, path: /events}]
