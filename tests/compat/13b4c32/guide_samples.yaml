--- # docs/dev.md, sample 1
services:
  - name: web
    command: npm start
    working_directory: web
    health_check: http:/healthz
    depends_on: [order]
  - {name: files, command: [python3, -m, http.server, "${PORT}"], instances: 2}
  - {name: importer, command: ./import.sh, health_check: none}
--- # docs/dev.md, sample 2
services:
  - {name: order, program: build/order, build: cmake --build build --target order, watch: [order, proto]}
--- # docs/gateway.md, sample 1
gateway:
  default_access: deny
  auth:
    users:
      jwt: {issuer: shop, audience: shop, jwks_url: "http://user/.well-known/jwks.json"}
  routes:
    - {path: /api/login, methods: [POST], service: user, auth: none, rate_limit: {requests: 30, per: 1m}}
    - path_prefix: /api/orders
      methods: [GET, POST]
      service: order
      auth: users
      rate_limit: {requests: 60, per: 1m, by: subject}
    - name: catalogue
      path_prefix: /api/products
      methods: [GET]
      service: inventory
      auth: none
      split: {service: inventory-canary, percent: 10, headers: {x-canary: always}}
      sticky: cookie:release
services:
  - {name: inventory, program: shop-inventory}
  - {name: inventory-canary, program: shop-inventory, release_of: inventory}
--- # docs/gateway/authentication.md, sample 1
gateway:
  default_access: deny
  auth:
    main: {jwt: {issuer: "https://id.example", audience: shop}, forward_claims: [email]}
    partners: {api_key: true}
  routes:
    - {path_prefix: /api/products, service: inventory, auth: none}
    - {path_prefix: /api/orders, service: order, auth: {any_of: [main, partners]}, allow: {scopes: [orders]}}
    - path: /api/users/{id}
      service: user
      auth: main
      allow: [{subjects: ["{id}"]}, {roles: [admin]}]
--- # docs/gateway/authentication.md, sample 2
auth:
  staff: {basic: {users: {operator: {password_hash: "file:operator.bcrypt", roles: [admin]}}}}
  machines: {client_certificate: true}
  opaque:
    introspection: {url: "https://id.example/introspect", client_id: gateway, client_secret: "${SECRET}", audience: shop}
--- # docs/gateway/authentication.md, sample 3
auth:
  sso: {forward: {url: "http://sso/verify", subject_header: Remote-User, upstream_headers: [Remote-User, Remote-Groups]}}
--- # docs/gateway/authentication.md, sample 4
auth:
  web:
    oidc:
      issuer: https://id.example
      client_id: shop
      client_secret: ${CLIENT_SECRET}
      redirect_url: https://shop.example/oauth2/callback
      cookie_secret: ${COOKIE_SECRET}    # openssl rand -base64 32
--- # docs/gateway/configuration.md, sample 1
gateway:
  registry_config: true
  defaults: {deadline_ms: 2000}
  routes:
    - {path_prefix: /api/orders, service: order}
    - {path_prefix: /api/reports, service: report, deadline_ms: 60000}
--- # docs/gateway/edge.md, sample 1
gateway:
  access_log: {path: access.log}
  defaults:
    cors: {origins: ["https://shop.example"]}
    response_headers: {set: {strict-transport-security: max-age=31536000}}
  routes:
    - {path_prefix: /api/products, service: inventory, compression: true, cache: {default_ttl: 5s}}
--- # docs/gateway/edge.md, sample 2
tls:
  cert: shop.crt
  key: shop.key
  certificates: [{cert: api.crt, key: api.key}]
--- # docs/gateway/edge.md, sample 3
proxy_protocol: {from: [10.0.0.0/8]}
--- # docs/gateway/edge.md, sample 4
cors: {origins: ["https://shop.example"], credentials: true}
--- # docs/gateway/edge.md, sample 5
request_headers:
  remove: [x-debug-*]
  set: {x-tenant: "{claim:tenant}"}
response_headers:
  remove: [server]
  add: {x-served-by: "{route}"}
--- # docs/gateway/edge.md, sample 6
access_log: {format: ecs, path: access.log, max_size: 100MiB, max_files: 5, query_parameters: [page]}
--- # docs/gateway/json-to-grpc.md, sample 1
gateway:
  routes:
    - {path_prefix: /library.LibraryService, url: "http://127.0.0.1:50051", protocol: http2, json_to_grpc: true}
    - {path_prefix: /v1/books, url: "http://127.0.0.1:50051", protocol: http2, json_to_grpc: true}
--- # docs/gateway/limits.md, sample 1
gateway:
  routes:
    - path_prefix: /api/orders
      service: order
      rate_limit:
        - {requests: 100, per: 1s, by: subject}
        - {requests: 600, per: 1m, burst: 50, by: address}
      quota: {name: daily, requests: 10000, by: key}
      concurrency_limit: {requests: 10, by: subject}
--- # docs/gateway/limits.md, sample 2
gateway:
  limit_store: {redis: "${REDIS_URL}", timeout: 100ms}
--- # docs/gateway/limits.md, sample 3
gateway:
  routes:
    - {path_prefix: /api/search, service: search, load_shedding: {target_latency: 120ms}}
--- # docs/gateway/protection.md, sample 1
gateway:
  upstreams:                      # by service name, or by URL as the route spells it; "*" for those not listed.
                                  # A name that no route uses has no effect; `skerry ctl gateway` shows what is active.
    order:
      connect_timeout: 500ms
      health_check: {path: /ready, interval: 2s}
    "http://legacy":              # the URL supplies the scheme, Host and the name in the certificate
      addresses: ["10.0.0.5:3000", "10.0.0.6:3000"]
      health_check: true
  routes:
    - path_prefix: /api/orders
      service: order
      timeouts: {first_byte: 2s, idle: 30s}
      retry: {attempts: 2, statuses: [503]}
      circuit_breaker: true
    - {path_prefix: /legacy, url: "http://legacy"}
--- # docs/gateway/releases.md, sample 1
gateway:
  routes:
    - name: orders
      path_prefix: /api/orders
      service: order
      split:
        - {service: order-canary, percent: 5, headers: {x-canary: always}, cookies: {beta: "1"}}
      sticky: cookie:release
      mirror: {url: "http://127.0.0.1:9000", percent: 10}
      fault:
        - {delay: 2s, percent: 50, header: x-test}
        - {status: 503, percent: 10, header: x-test}
--- # docs/gateway/routing.md, sample 1
gateway:
  routes:
    - {path_prefix: /api/orders, methods: [GET, POST], service: order}
    - {path_prefix: /api/orders, match_headers: {x-api-version: "2*"}, service: order-v2}
    - {service: user}                      # the REST paths of its .proto files
    - {path_prefix: /legacy, url: "http://127.0.0.1:3000", rewrite: {prefix: /}}
    - {path: "/posts/{id}", url: "http://127.0.0.1:9000", rewrite: {path: "/post.php?id={id}"}}
    - {path_prefix: /search.Search, url: "http://127.0.0.1:50051", protocol: http2}
    - {hosts: [www.shop.example], path_prefix: /, redirect: {to: "https://shop.example{path}", status: 308}}
    - {path: /robots.txt, respond: {body: "User-agent: *\nDisallow: /api\n"}}
    - {path: /events, publish: orders}     # CloudEvents for the topic `orders`
--- # docs/mtls.md, sample 1
platform: {mtls: true}
--- # docs/mtls.md, sample 2
policies:
  - {from: gateway, to: [user, order]}
  - {from: order, to: payment, path_prefix: /shop.PaymentService}
  - {from: "*", to: user, path_prefix: /api/users, methods: [GET]}
--- # docs/observability/alerts.md, sample 1
telemetry:
  alerts:
    receivers:
      - {name: team, slack_configs: [{api_url: "${SLACK_WEBHOOK_URL}"}]}
services:
  - {name: order, program: shop-order, slo: {availability: 99.9, latency: 300ms}}
--- # docs/observability/alerts.md, sample 2
telemetry:
  alerts:
    rule_files: [rules/*.yaml]       # relative to the project file
    evaluation_interval: 15s         # for groups without `interval`
    external_labels: {site: eu}      # added to notified alerts
--- # docs/observability/alerts.md, sample 3
telemetry:
  alerts:
    route:
      receiver: team
      group_by: [alertname, service]   # these four are the defaults; "..." means all labels
      group_wait: 30s
      group_interval: 5m
      repeat_interval: 4h
      routes:
        - {matchers: [severity=critical], receiver: pager, continue: true}
        - {receiver: team}
    inhibit_rules:
      - {source_matchers: [alertname=HostDown], target_matchers: [severity=warning], equal: [host]}
--- # docs/observability/alerts.md, sample 4
telemetry:
  alerts:
    alertmanagers: [{url: "http://alertmanager:9093"}]      # also takes http_config
--- # docs/observability/analysis.md, sample 1
telemetry:
  analysis:
    span_metrics:
      enabled: true
      interval: 15s          # how often they are written
      max_operations: 250    # combinations of span name, kind and status per service
    anomalies:
      annotate: true         # record the highest scores of every window
      window: 2m             # keep it at least four times the scrape interval
      baseline: 1h           # 5 to 120 windows; the default is 30
--- # docs/observability/logs.md, sample 1
telemetry:
  logs:
    retention: 7d              # counted from a line's arrival
    quota: 256MiB              # per service, on disk; at least 1MiB
    total_quota: 2GiB
    services: {}               # exceptions, such as {audit: {quota: 1GiB}}
--- # docs/observability/logs.md, sample 2
telemetry:
  logs:
    elasticsearch:
      url: https://search.example:9200      # a path and ?pipeline=NAME are kept
      index: logs-skerry-default            # an index or data stream; %Y, %m and %d are the line's date in UTC
      username: skerry                      # or api_key: ${ES_API_KEY}
      password: file:search-password.txt
      ca: search-ca.pem                     # default: the system's authorities
--- # docs/observability/metrics.md, sample 1
telemetry:
  metrics:
    retention: 30d
    services:
      order: {quota: 1GiB, max_series: 200000}
    scrape:
      targets:
        - {job: node, url: "db-1:9100", labels: {zone: a}}
        - {job: legacy, url: "https://legacy.example/actuator/prometheus", bearer_token: "file:legacy.token"}
--- # docs/observability/queries.md, sample 1
telemetry:
  queries: {timeout: 30s, max_concurrent: 4}
--- # docs/observability/traces.md, sample 1
telemetry:
  traces:
    retention: 3d
    services:
      payment: {retention: 30d, quota: 4GiB}
--- # docs/project-file.md, sample 1
platform:
  etcd: "https://etcd-1:2379,https://etcd-2:2379"
  database: postgres://shop:${DATABASE_PASSWORD}@db-1/shop
  kafka:
    brokers: b-1:9096
    properties:
      security.protocol: SASL_SSL
      sasl.mechanism: SCRAM-SHA-512
      sasl.username: ${KAFKA_USER}
      sasl.password: file:/run/secrets/kafka
gateway:
  routes:
    - {path_prefix: /api/orders, service: order}
services:
  - name: order
    program: shop-order
    instances: 2
    env: {REGION: eu}
    config: {max_items: 50}
--- # docs/serverless.md, sample 1
services:
  - {name: reports, command: node app.js, scale: {min: 0, max: 10, concurrency: 50}}
  - {name: risk, program: shop-risk, scale: {max: 4, lag: {topic: shop.payment}}}
--- # docs/serverless.md, sample 2
gateway:
  routes:
    - {path: /signups, publish: {topic: signups, type: user.created}}
services:
  - {name: greet, command: [node, greet.mjs], scale: {min: 0}}
triggers:
  - {name: greet, topic: signups, filter: {type: user.created}, service: greet, reply: greetings}
--- # docs/shop.md, sample 1
platform: {database: "postgres://shop:${SHOP_DATABASE_PASSWORD}@127.0.0.1/shop"}
--- # docs/sidecar.md, sample 1
services:
  - {name: web, command: node app.js, sidecar: true}
  - name: reports
    command: [python3, reports/reports.py]
    health_check: http:/health
    sidecar:
      call_timeout: 2s
      subscribe: [{topic: shop.orders, path: /events}]
--- # docs/tutorial.md, sample 1
gateway:
  openapi: true
  routes:
    - {path_prefix: /todos, service: todo}
services:
  - {name: todo, program: todo}
--- # docs/tutorial.md, sample 2
gateway:
  openapi: true
  routes:
    - {path_prefix: /todos, service: todo}
    - {path_prefix: /greetings, service: greeter}
    - {path_prefix: /tutorial.GreeterService, service: greeter}
    - {path_prefix: /mails, service: mailer}
services:
  - name: todo
    program: todo/build/debug/todo
    build: cd todo && cmake --preset debug && cmake --build --preset debug --target todo
    watch: [todo]
  # and the same for greeter and mailer; the mailer watches [mailer, greeter/proto]
