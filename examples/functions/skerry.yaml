# Two functions that run only while there are events for them:
#   skerry dev examples/functions/skerry.yaml
#   curl http://127.0.0.1:8080/signups --json '{"name": "Skerry"}'
gateway:
  routes:
    - {path: /signups, publish: {topic: signups, type: user.created}}

services:
  - {name: greet, command: [node, greet.mjs], scale: {min: 0, idle_timeout: 30s}}
  - {name: announce, command: [python3, announce.py], scale: {min: 0, idle_timeout: 30s}}

triggers:
  - {name: greet, topic: signups, filter: {type: user.created}, service: greet, reply: greetings,
     retry: {unavailable_statuses: [429, 502, 503]}}
  - {name: announce, topic: greetings, service: announce, mode: structured, on_replay: deliver,
     retry: {unavailable_statuses: [429, 502, 503]}}
