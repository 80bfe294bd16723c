add_library(support STATIC public_headers.cc skerry/grpc/testing/echo_service.cc skerry/kafka/testing/cluster.cc
  skerry/net/testing/test_authority.cc tests/conformance/registry/child_process.cc
  tests/conformance/registry/server_process.cc ${CMAKE_CURRENT_SOURCE_DIR}/unqualified_names.cc)
target_link_libraries(support PUBLIC ${libraries} echo_proto PkgConfig::rdkafka OpenSSL::SSL)
# Relative to the build directory, so that ccache finds what another clone has compiled.
target_compile_definitions(support PRIVATE SKERRY_PROGRAM="../prefix/bin/skerry" SKERRY_NEWEST_ETCD="")
skerry_use_pch(support)

guide(async SRCS examples/async/basics_test.cc examples/async/patterns_test.cc)
guide(diagnostics SRCS skerry/resilience/diagnostics_guide_test.cc)
guide(etcd SRCS tests/conformance/registry/guide_test.cc)
guide(events SRCS skerry/events/guide_test.cc DEPS events_guide_proto)
guide(grpc SRCS skerry/grpc/guide_test.cc DEPS grpc_guide_proto)
guide(grpc_tls SRCS skerry/grpc/tls_guide_test.cc)
guide(http SRCS skerry/http/guide_test.cc)
guide(http_client SRCS skerry/http/client_guide_test.cc)
guide(http_tls SRCS skerry/http/tls_test.cc)
guide(saga SRCS skerry/saga/saga_guide_test.cc)
guide(simulation SRCS skerry/sim/simulation_guide_test.cc)
add_subdirectory(${released}/examples/hello hello)

# programs_test.py runs the shop end to end instead of its unit tests.
set(SKERRY_BUILD_TESTS OFF)
add_subdirectory(${released}/examples/shop shop)

# The shop's generated services include the same headers, so they compile as one.
get_target_property(sources shop_proto SOURCES)
list(FILTER sources INCLUDE REGEX "\\.skerry\\.cc$")
set_source_files_properties(${sources} TARGET_DIRECTORY shop_proto PROPERTIES HEADER_FILE_ONLY ON)
list(TRANSFORM sources REPLACE ".*/(.*)" "#include \"\\1\"\n")
string(JOIN "" text ${sources})
file(CONFIGURE OUTPUT shop_services.cc CONTENT "${text}")
target_sources(shop_proto PRIVATE ${CMAKE_BINARY_DIR}/shop_services.cc)
