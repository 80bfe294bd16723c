skerry_library(resilience
  SRCS backoff.cc circuit_breaker.cc rate_limit.cc retry_after.cc retry_state.cc supervised.cc internal/fair_breaker.cc
       internal/adaptive_limit.cc internal/shed_queue.cc
  DEPS skerry::async
  TESTS backoff_test.cc bulkhead_test.cc call_through_test.cc circuit_breaker_test.cc diagnostics_guide_test.cc
        hedge_test.cc rate_limit_test.cc retry_after_test.cc retry_state_test.cc retry_test.cc supervised_test.cc
        internal/token_bucket_test.cc internal/fair_breaker_test.cc internal/adaptive_limit_test.cc
        internal/shed_queue_test.cc)

skerry_header_samples(resilience SRC header_samples.cc)
skerry_keep_lines_for_tests(resilience_test)
