# One service behind the gateway: skerry dev examples/hello/skerry.yaml
gateway:
  routes:
    - {path_prefix: /hello, methods: [GET], service: hello}
services:
  - {name: hello, program: hello}
