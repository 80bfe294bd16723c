# yaml-language-server: $schema=./skerry.schema.json
# skerry dev --watch skerry.yaml
edition: 2027
env_file: {path: .env, required: false}
gateway:
  openapi: true
  routes:
    - {path_prefix: /notes, service: my-events}
services:
  - name: my-events
    program: build/debug/my-events
    build: (test -f build/debug/build.ninja || cmake --preset debug) && cmake --build --preset debug --target my-events
