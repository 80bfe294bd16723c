# Uses everything that `skerry deploy` translates.
platform:
  database: "postgres://shop:${DATABASE_PASSWORD}@db/shop"
  kafka:
    brokers: [b-1:9096, b-2:9096]
    properties:
      security.protocol: SASL_SSL
      sasl.mechanism: SCRAM-SHA-512
      sasl.username: shop
      sasl.password: ${KAFKA_PASSWORD:-none}
      ssl.ca.location: secrets/ca.pem
  mtls: ${MTLS}
policies:
  - {from: gateway, to: lazy}
gateway:
  routes:
    - {path_prefix: /name, service: lazy, split: {service: lazy-canary, percent: 10}}
    - {path_prefix: /api, service: echo}
    - {path_prefix: /web, service: web}
services:
  - name: lazy
    program: e2e-lazy
    instances: 3
    env: {TOKEN: "${file:secrets/token}", PRICE: "$(5) $${literal}", SWITCH: "no", EMPTY: ""}
    config: {limit: 7}
    slo: {availability: 99.9}
  - {name: lazy-canary, program: e2e-lazy, release_of: lazy}
  - {name: echo, program: e2e-lazy, env: {LAZY_ECHO: 1}, scale: {min: 0, max: 10, concurrency: 50}}
  - {name: risk, program: shop-risk, scale: {max: 4, lag: {topics: [shop.payments], threshold: 100}}}
  - {name: web, command: [node, app.js, "--port=${PORT}"], health_check: "http:/up", sidecar: true}
  - {name: files, command: python3 -m http.server $PORT, sidecar: true, scale: {min: 1, max: 3}}
triggers:
  - {name: welcome, topic: shop.users, filter: {type: [user.created, user.invited.*]}, service: files, path: /events}
