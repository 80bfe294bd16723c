# yaml-language-server: $schema=./skerry.schema.json
# skerry dev --watch skerry.yaml
env_file: {path: .env, required: false}
telemetry:
  min_free_space: 512MiB
  metrics: {otlp: {derive_instance: true, zero_at_start: true, keep_clashing_attributes: true}}
  alerts: {generated_rules: {platform: true}}
gateway:
  # What a load balancer in `trusted_proxies` may say about a request. Other forwarding headers are removed.
  trusted_headers: [x-forwarded-for, x-forwarded-proto]
  # Services get the client's Host, which web frameworks need for links and forms.
  defaults: {preserve_host: true}
  openapi: true
  routes:
    - {path_prefix: /notes, service: my-events}
# `skerry deploy` adds service accounts, network policies, disruption budgets and the dashboard.
kubernetes: true
# A restart starts the new instance before it stops the old one. A process is restarted if it hangs, or if the
# file of one of its secrets changes.
service_defaults: {restart_order: start_first, unresponsive_timeout: 2m, restart_on_secret_change: true}
# With SKERRY_REQUIRE_CONFIG, a service never starts with the defaults in place of a published configuration.
# With SKERRY_SHED_LOAD, an overloaded service rejects the requests that would wait longer than that time.
services:
  - name: my-events
    program: build/debug/my-events
    env: {SKERRY_REQUIRE_CONFIG: true, SKERRY_SHED_LOAD: 100ms}
    build: (test -f build/debug/build.ninja || cmake --preset debug) && cmake --build --preset debug --target my-events
