# The standard services of gRPC; skerry/grpc/services implements them.
skerry_proto_library(skerry_grpc_services_proto
  ROOT ..
  PROTOS
    health/v1/health.proto
    reflection/v1/reflection.proto
    reflection/v1alpha/reflection.proto
  GRPC)
skerry_share_headers(skerry_grpc_services_proto)
skerry_proto_library(skerry_grpc_config_proto ROOT .. PROTOS service_config/service_config.proto)
skerry_share_headers(skerry_grpc_config_proto)
