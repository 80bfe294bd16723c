# The configuration centre on the embedded registry, the distribution's etcd and the newest one, which
# `./dev conformance` builds together with the Go and Python clients.
add_executable(config-probe probe_main.cc)
target_link_libraries(config-probe PRIVATE skerry::service skerry::grpc_testing)
skerry_use_pch(config-probe)

set(newest ${PROJECT_SOURCE_DIR}/build/etcd-clients/bin/etcd)

# An empty `etcd` is the embedded registry. A further argument is a file without which the test is skipped.
function(skerry_config_test name script etcd members)
  add_test(NAME conformance.config.${name}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${script} $<TARGET_FILE_DIR:config-probe>)
  set(environment PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/e2e SKERRY_TEST_ETCD=${etcd} SKERRY_TEST_MEMBERS=${members}
    SKERRY_TEST_NEEDS=${ARGN})
  set_tests_properties(conformance.config.${name} PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77
    ENVIRONMENT "${environment}" SKERRY_NEEDS "skerry;config-probe")
  skerry_long_tests(conformance.config.${name})
endfunction()

skerry_config_test(embedded centre_test.py "" 1)
# These two take half a minute each, so they run only together with the newest etcd.
skerry_config_test(etcd centre_test.py etcd 1 ${newest})
skerry_config_test(etcd_cluster centre_test.py etcd 3 ${newest})
skerry_config_test(newest_etcd centre_test.py ${newest} 1)
skerry_config_test(newest_etcd_cluster centre_test.py ${newest} 3)
skerry_config_test(runtime runtime_test.py "" 1)
skerry_config_test(roles roles_test.py etcd 1)
skerry_config_test(etcd_clients_on_embedded readers_test.py "" 1)
skerry_config_test(etcd_clients_on_newest readers_test.py ${newest} 3)

foreach(centre etcd files consul spring fake_nacos rnacos)
  skerry_config_test(on_${centre} centres_test.py "" 1)
  set_property(TEST conformance.config.on_${centre} APPEND PROPERTY ENVIRONMENT SKERRY_TEST_CENTRE=${centre})
endforeach()
set_property(TEST conformance.config.on_fake_nacos APPEND PROPERTY SKERRY_NEEDS fake-nacos)

skerry_test(config_registry_test
  SRCS store_test.cc ../registry/server_process.cc
  DEPS skerry::config_store skerry::testing skerry::test_support
  TIMEOUT 180)
target_compile_definitions(config_registry_test PRIVATE
  SKERRY_PROGRAM="$<TARGET_FILE:skerry>"
  SKERRY_NEWEST_ETCD="${newest}")
add_dependencies(config_registry_test skerry)
