# skerry dev --watch skerry.yaml
gateway:
  openapi: true
  routes:
    - {path_prefix: /notes, service: my-events}
services:
  - name: my-events
    program: build/debug/my-events
    build: (test -f build/debug/build.ninja || cmake --preset debug) && cmake --build --preset debug --target my-events
