skerry_library(discovery
  SRCS balancer.cc directory.cc endpoints.cc instance.cc outlier.cc registrar.cc resolver.cc
       internal/directory_state.cc
  DEPS skerry::etcd skerry::http skerry::net
  TESTS balancer_test.cc instance_test.cc outlier_test.cc registration_test.cc internal/directory_state_test.cc)

skerry_header_samples(discovery SRC header_samples.cc)
