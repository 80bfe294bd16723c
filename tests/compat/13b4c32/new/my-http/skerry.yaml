# skerry dev --watch skerry.yaml
gateway:
  openapi: true
  routes:
    - {path_prefix: /hello, service: my-http}
services:
  - name: my-http
    program: build/debug/my-http
    build: (test -f build/debug/build.ninja || cmake --preset debug) && cmake --build --preset debug --target my-http
