# The Redis client and the cache against the distribution's redis-server, alone, as a cluster and with a sentinel.
skerry_test(redis_server_test
  SRCS cache_test.cc client_test.cc failover_test.cc fault_test.cc lock_test.cc stream_group_test.cc
  DEPS skerry::cache skerry::redis_testing skerry::testing_tls protobuf::libprotobuf
  TIMEOUT 600)
