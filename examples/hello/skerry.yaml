# One service behind the gateway: skerry dev examples/hello/skerry.yaml
gateway:
  trusted_headers: [x-forwarded-for, x-forwarded-proto]
  defaults: {preserve_host: true}
  routes:
    - {path_prefix: /hello, methods: [GET], service: hello}
# A restart starts the new instance before it stops the old one, and a process that hangs is restarted.
service_defaults: {restart_order: start_first, unresponsive_timeout: 2m, restart_on_secret_change: true}
# `skerry deploy` adds service accounts, network policies, disruption budgets and the dashboard.
kubernetes: true
services:
  - {name: hello, program: hello}
