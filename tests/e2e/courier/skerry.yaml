# For waiting_test.py.
gateway:
  routes:
    - {path: /parcels, service: courier}

services:
  - {name: courier, program: e2e-courier, env: {SKERRY_KAFKA_PROPERTIES: topic.metadata.refresh.interval.ms=300}}
