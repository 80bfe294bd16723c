skerry_library(collector_traces
  SRCS
    call_counter.cc
    sealed_segments.cc
    segment.cc
    segment_format.cc
    segment_summary.cc
    service_spans.cc
    span_index.cc
    stored_span.cc
    trace_query.cc
    trace_search.cc
    trace_store.cc
    trace_upkeep.cc
  DEPS skerry::collector_storage skerry::disk skerry::telemetry skerry::proto_otlp
  TESTS
    segment_format_test.cc
    segment_test.cc
    trace_query_test.cc
    trace_retention_test.cc
    trace_search_test.cc
    trace_store_test.cc)

skerry_fuzzer(segment SRC segment_fuzzer.cc DEPS skerry::collector_traces
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/segment)
skerry_fuzzer(segment_summary SRC summary_fuzzer.cc DEPS skerry::collector_traces
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/segment_summary)
