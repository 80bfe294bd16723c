# Discovery with real processes: one suite on every registry that takes registrations, chosen by URL alone, and the
# read-only registries against a real API server and a real DNS server.
add_executable(discovery-peer peer_main.cc)
target_link_libraries(discovery-peer PRIVATE skerry::service)
skerry_use_pch(discovery-peer)

function(skerry_discovery_test name script)
  add_test(NAME conformance.discovery.${name}
    COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/${script} ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} ${ARGN})
  set_tests_properties(conformance.discovery.${name} PROPERTIES TIMEOUT 600 SKIP_RETURN_CODE 77
    SKERRY_NEEDS "skerry;discovery-peer;fake-nacos" ENVIRONMENT "SKERRY_TEST_REGISTRY=${name}")
  skerry_long_tests(conformance.discovery.${name})
endfunction()

foreach(registry embedded etcd etcd_cluster newest_etcd newest_etcd_cluster consul consul_cluster consul_acl)
  skerry_discovery_test(${registry} suite_test.py)
endforeach()
foreach(registry fake_nacos rnacos eureka)
  skerry_discovery_test(${registry} suite_test.py)
  skerry_discovery_test(${registry}_spring spring_test.py)
endforeach()
skerry_discovery_test(eureka_failover failover_test.py)
skerry_discovery_test(rnacos_failover failover_test.py)
skerry_discovery_test(file read_only_test.py File)
skerry_discovery_test(dns read_only_test.py Dns)
skerry_discovery_test(kubernetes read_only_test.py Kubernetes)
skerry_discovery_test(etcd_python readers_test.py Python)
skerry_discovery_test(etcd_go readers_test.py Go)
