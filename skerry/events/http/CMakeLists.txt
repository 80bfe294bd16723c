# CloudEvents over HTTP.
skerry_library(events_http
  SRCS ../http_binding.cc json_format.cc
  DEPS skerry::events skerry::http
  TESTS ../http_binding_test.cc)
skerry_fuzzer(http_event SRC http_event_fuzzer.cc DEPS skerry::events_http
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/http_event)
