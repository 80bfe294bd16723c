# One service behind the gateway: skerry dev examples/hello/skerry.yaml
gateway:
  trusted_headers: [x-forwarded-for, x-forwarded-proto]
  defaults: {preserve_host: true}
  routes:
    - {path_prefix: /hello, methods: [GET], service: hello}
services:
  - {name: hello, program: hello}
