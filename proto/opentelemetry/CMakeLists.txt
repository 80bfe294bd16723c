# OTLP: its messages as <opentelemetry/proto/trace/v1/trace.pb.h> and so on, and its services beside them.
skerry_proto_library(skerry_proto_otlp GRPC
  ROOT ${PROJECT_SOURCE_DIR}/proto
  PROTOS
    proto/common/v1/common.proto proto/resource/v1/resource.proto proto/trace/v1/trace.proto
    proto/metrics/v1/metrics.proto proto/logs/v1/logs.proto proto/collector/trace/v1/trace_service.proto
    proto/collector/metrics/v1/metrics_service.proto proto/collector/logs/v1/logs_service.proto)
skerry_share_headers(skerry_proto_otlp)
set_target_properties(skerry_proto_otlp PROPERTIES EXPORT_NAME proto_otlp)
add_library(skerry::proto_otlp ALIAS skerry_proto_otlp)
