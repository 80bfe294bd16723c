# On its own, because users' gateway programs link it too (skerry/gateway/program.h).
skerry_library(platform_standalone_gateway
  SRCS standalone_gateway.cc
  DEPS skerry::platform_gateway skerry::platform_hosting
  PRIVATE_DEPS skerry::config_kafka_bus skerry::platform_project)

skerry_library(platform_standalone
  SRCS foreign_data.cc standalone_collector.cc standalone_dashboard.cc standalone_etcd.cc standalone_kafka.cc
  DEPS skerry::platform_etcd skerry::platform_hosting skerry::platform_kafka
  PRIVATE_DEPS skerry::platform_collector skerry::platform_dashboard skerry::platform_operations
               skerry::platform_project)
