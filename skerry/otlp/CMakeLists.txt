skerry_library(otlp
  SRCS connect.cc convert.cc endpoint.cc exporter.cc grpc_transport.cc http_transport.cc transport.cc
       internal/settings.cc
  DEPS skerry::telemetry skerry::resilience skerry::http skerry::grpc skerry::proto_otlp
  TESTS connect_test.cc convert_test.cc endpoint_test.cc exporter_test.cc internal/settings_test.cc)
skerry_header_samples(otlp SRC header_samples.cc)
