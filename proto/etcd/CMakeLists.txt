# The etcd v3 API, for its server (platform/etcd) and its client (skerry/etcd): messages and services, with the method
# paths that the field uses (/etcdserverpb.KV/Range).
skerry_proto_library(skerry_proto_etcd GRPC
  ROOT ${PROJECT_SOURCE_DIR}
  PROTOS
    auth.proto auth_types.proto cluster.proto election.proto
    header.proto kv.proto lease.proto lock.proto
    maintenance.proto mvcc.proto watch.proto)
skerry_share_headers(skerry_proto_etcd)
set_target_properties(skerry_proto_etcd PROPERTIES EXPORT_NAME proto_etcd)
add_library(skerry::proto_etcd ALIAS skerry_proto_etcd)
