# What .proto files import for REST routes. skerry_proto_library adds it to each library with services.
skerry_proto_library(skerry_google_api
  ROOT ${PROJECT_SOURCE_DIR}/proto
  PROTOS api/annotations.proto api/http.proto api/httpbody.proto)
skerry_share_headers(skerry_google_api)
set_target_properties(skerry_google_api PROPERTIES EXPORT_NAME google_api)
add_library(skerry::google_api ALIAS skerry_google_api)
