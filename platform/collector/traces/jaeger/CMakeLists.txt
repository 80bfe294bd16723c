skerry_library(collector_jaeger
  SRCS jaeger_json.cc jaeger_v3.cc
  DEPS skerry::collector_traces
  TESTS jaeger_json_test.cc jaeger_v3_test.cc
  TEST_DEPS skerry::disk)

skerry_fuzzer(jaeger_v3_query SRC v3_query_fuzzer.cc DEPS skerry::collector_jaeger skerry::http
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/jaeger_v3_query)
