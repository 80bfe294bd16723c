# skerry dev --watch skerry.yaml
gateway:
  openapi: true
  routes:
    - {path_prefix: /hello, service: my-grpc}
    - {path_prefix: /my_grpc_api.MyGrpcService, service: my-grpc}
services:
  - name: my-grpc
    program: build/debug/my-grpc
    build: (test -f build/debug/build.ninja || cmake --preset debug) && cmake --build --preset debug --target my-grpc
