telemetry: {profiles: {enabled: true, interval: 1s, cpu_rate: 100, retention: 34y}}
gateway:
  routes:
    - {path_prefix: /tickets, service: desk}
    - {path_prefix: /banner, service: banner}
services:
  - {name: desk, program: compat-desk}
  - {name: banner, command: [./banner]}
