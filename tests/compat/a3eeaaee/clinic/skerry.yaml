edition: 2027
gateway:
  registry_config: true
  routes: [{path_prefix: /, respond: {status: 410}}]
services:
  - {name: clinic, program: e2e-clinic, env: {CLINIC_QUEUE: visits}}
  - {name: hello, program: ./hello}
