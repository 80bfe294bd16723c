# The clinic with a work queue, a limit and a circuit breaker, for the dashboard's tests.
gateway:
  routes:
    - {path_prefix: /api, service: clinic}
    - {path_prefix: /limited, service: clinic, rate_limit: {requests: 1, per: 1h}}
    # The clinic has no such path, so every request counts as a failure.
    - {path_prefix: /fragile, service: clinic, circuit_breaker: {min_requests: 2, statuses: [404], open_time: 1h}}

services:
  - {name: clinic, program: e2e-clinic, env: {CLINIC_QUEUE: visits}}
