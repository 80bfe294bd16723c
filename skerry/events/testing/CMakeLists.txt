# The messages of the samples in docs/build/events.md.
skerry_proto_library(skerry_events_guide_proto
  ROOT ${PROJECT_SOURCE_DIR}
  PROTOS guide.proto)
skerry_share_headers(skerry_events_guide_proto)
