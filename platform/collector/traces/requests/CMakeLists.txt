skerry_library(collector_requests
  SRCS request_api.cc request_search.cc request_summary.cc
  DEPS skerry::collector_logs_api skerry::collector_traces skerry::http skerry::resilience
  TESTS request_api_test.cc
  TEST_DEPS skerry::disk skerry::testing)
