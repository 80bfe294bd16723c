# Two functions that run only while there are events for them:
#   skerry dev examples/functions/skerry.yaml
#   curl http://127.0.0.1:8080/signups --json '{"name": "Skerry"}'
gateway:
  trusted_headers: [x-forwarded-for, x-forwarded-proto]
  defaults: {preserve_host: true}
  routes:
    - {path: /signups, publish: {topic: signups, type: user.created}}

# A restart starts the new instance before it stops the old one, and a process that hangs is restarted.
service_defaults: {restart_order: start_first, unresponsive_timeout: 2m, restart_on_secret_change: true}
services:
  - {name: greet, command: [node, greet.mjs], scale: {min: 0, idle_timeout: 30s}}
  - {name: announce, command: [python3, announce.py], scale: {min: 0, idle_timeout: 30s}}

triggers:
  - {name: greet, topic: signups, filter: {type: user.created}, service: greet, reply: greetings,
     retry: {unavailable_statuses: [429, 502, 503]}}
  - {name: announce, topic: greetings, service: announce, mode: structured, on_replay: deliver,
     retry: {unavailable_statuses: [429, 502, 503]}}
