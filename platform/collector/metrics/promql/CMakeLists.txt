skerry_library(collector_promql
  SRCS
    aggregations.cc
    binary_operators.cc
    columns.cc
    engine.cc
    evaluate.cc
    functions.cc
    histogram_estimates.cc
    histogram_functions.cc
    histogram_operators.cc
    lexer.cc
    literals.cc
    math_functions.cc
    memory_storage.cc
    parser.cc
    query_context.cc
    range_functions.cc
    repeated_aggregations.cc
    selection.cc
    statistics.cc
    window.cc
  DEPS skerry::collector_series
  PRIVATE_DEPS skerry_re2
  TESTS engine_test.cc histogram_queries_test.cc literals_test.cc parser_test.cc)

skerry_fuzzer(promql SRC promql_fuzzer.cc DEPS skerry::collector_promql
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/promql)

skerry_library(collector_prometheus_api
  SRCS api/endpoints.cc api/prometheus_api.cc api/responses.cc
  DEPS skerry::collector_promql skerry::http
  TESTS api/prometheus_api_test.cc
  TEST_DEPS skerry::testing)
