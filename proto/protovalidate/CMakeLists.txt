# What .proto files import for validation rules. It has its own root, so that only libraries that need it can see it.
skerry_proto_library(skerry_protovalidate PROTOS buf/validate/validate.proto)
skerry_share_headers(skerry_protovalidate)
target_include_directories(skerry_protovalidate SYSTEM PUBLIC
  $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}/skerry-protovalidate>)
set_target_properties(skerry_protovalidate PROPERTIES EXPORT_NAME protovalidate)
add_library(skerry::protovalidate ALIAS skerry_protovalidate)
