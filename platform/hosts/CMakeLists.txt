skerry_library(platform_hosts
  SRCS host_problems.cc hosts.cc membership.cc peer.cc unshared_broker.cc
  DEPS skerry::platform_collector skerry::platform_dashboard_api skerry::platform_supervisor skerry::platform_terminal
       skerry::auth skerry::etcd skerry::http
  TESTS host_problems_test.cc)
