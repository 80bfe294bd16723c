# Sends a service's traces to Jaeger instead of the built-in collector:
#   JAEGER_OTLP=http://127.0.0.1:4317 skerry dev examples/observability/jaeger/skerry.yaml --ports auto
# Outside `skerry dev`, set the same variable in the service's environment.
gateway:
  routes:
    - {path_prefix: /hello, service: hello}
services:
  - name: hello
    program: hello
    env:
      OTEL_EXPORTER_OTLP_ENDPOINT: ${JAEGER_OTLP}
      OTEL_EXPORTER_OTLP_PROTOCOL: grpc
      # Jaeger accepts only traces.
      OTEL_LOGS_EXPORTER: none
