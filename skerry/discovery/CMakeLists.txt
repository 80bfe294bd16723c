skerry_library(discovery
  SRCS balancer.cc directory.cc endpoints.cc instance.cc outlier.cc registrar.cc resolver.cc
       internal/directory_state.cc balancing_policy.cc health_checker.cc policy_balancer.cc registry.cc
       directory/cache_file.cc internal/endpoint_pool.cc internal/probes.cc internal/settings.cc internal/slots.cc
       registries/consul_client.cc registries/consul_format.cc registries/consul_registrar.cc
       registries/consul_registry.cc registries/each_service.cc registries/etcd_registry.cc
       registries/open_registry.cc registries/registry_url.cc registries/dns_message.cc registries/dns_registry.cc
       registries/endpoint_slices.cc registries/file_registry.cc registries/kubernetes_registry.cc
       registries/read_only_registry.cc instance_traits.cc internal/service_resolver.cc
       registries/checked_watch.cc registries/flat_metadata.cc registries/eureka_client.cc registries/eureka_format.cc
       registries/eureka_registry.cc registries/eureka_watch.cc registries/nacos_format.cc
       registries/nacos_registrar.cc registries/nacos_registry.cc registries/nacos_watch.cc
       internal/repeated_check.cc
  DEPS skerry::etcd skerry::http skerry::net
  PRIVATE_DEPS skerry::disk skerry::grpc skerry::nacos skerry_grpc_services_proto
  TESTS balancer_test.cc instance_test.cc outlier_test.cc registration_test.cc internal/directory_state_test.cc
        internal/slots_test.cc internal/repeated_check_test.cc
        instance_traits_test.cc policy_balancer_test.cc directory/cache_file_test.cc registries/formats_test.cc
        directory/faults_test.cc registries/trouble_test.cc internal/directory_state_simulation_test.cc
        registries/eureka_registry_test.cc registries/nacos_registry_test.cc
  TEST_DEPS skerry::disk skerry::nacos_testing skerry::sim skerry::testing_tls)

skerry_header_samples(discovery SRC header_samples.cc)

skerry_fuzzer(discovery_formats SRC registries/formats_fuzzer.cc DEPS skerry::discovery
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/discovery_formats)
