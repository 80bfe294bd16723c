# The client of the etcd API, discovery and configuration against this repository's server, the distribution's etcd,
# and the newest one once `./dev conformance` has built it.
add_executable(registry_instance instance_main.cc)
target_include_directories(registry_instance PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(registry_instance PRIVATE skerry::discovery skerry::http)
skerry_use_pch(registry_instance)

skerry_test(etcd_registry_test
  SRCS
    auth_test.cc callers_test.cc config_test.cc discovery_test.cc guide_test.cc
    kv_test.cc lease_test.cc lock_test.cc
    server_process.cc watch_test.cc cluster.cc cluster_test.cc
  DEPS skerry::config skerry::disk skerry::discovery skerry::etcd skerry::testing skerry::test_support
  TIMEOUT 180)
target_compile_definitions(etcd_registry_test PRIVATE
  SKERRY_PROGRAM="$<TARGET_FILE:skerry>"
  SKERRY_NEWEST_ETCD="${PROJECT_SOURCE_DIR}/build/etcd-clients/bin/etcd"
  SKERRY_REGISTRY_INSTANCE="$<TARGET_FILE:registry_instance>")
add_dependencies(etcd_registry_test skerry registry_instance)
if(NOT EXISTS /usr/bin/etcd)
  message(STATUS "etcd is missing (package etcd-server): the registry is not tested against it")
endif()
