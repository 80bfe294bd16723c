skerry_library(etcd
  SRCS client.cc connect.cc election.cc errors.cc key_range.cc lock.cc mirror.cc session.cc txn.cc client/login.cc
       client/watch_tracker.cc client/wire.cc
  DEPS skerry::resilience skerry::grpc skerry::http skerry::proto_etcd
  TESTS client_test.cc client_watch_test.cc connect_test.cc errors_test.cc key_range_test.cc session_test.cc
        txn_test.cc client/failover_test.cc client/lease_clock_test.cc client/login_test.cc
        client/trouble_test.cc client/watch_tracker_test.cc
  TEST_DEPS skerry::sim)

skerry_header_samples(etcd SRC header_samples.cc)
