# One service behind the gateway: skerry dev examples/hello/skerry.yaml
edition: 2027
gateway:
  routes:
    - {path_prefix: /hello, methods: [GET], service: hello}
services:
  - {name: hello, program: hello}
