skerry_library(etcd
  SRCS
    client.cc client_lease.cc client_watch.cc connect.cc election.cc endpoints.cc errors.cc key_range.cc lock.cc
    login.cc mirror.cc session.cc txn.cc watch_tracker.cc wire.cc
  DEPS skerry::resilience skerry::grpc skerry::http skerry::proto_etcd
  TESTS
    client_test.cc client_watch_test.cc endpoints_test.cc errors_test.cc key_range_test.cc
    lease_clock_test.cc login_test.cc session_test.cc txn_test.cc failover_test.cc watch_tracker_test.cc)
