skerry_library(platform_terminal
  SRCS line_layout.cc output_exporter.cc output_queue.cc printed_log.cc terminal.cc
  DEPS skerry::otlp skerry::process skerry::resilience skerry::telemetry
  TESTS output_queue_test.cc printed_log_test.cc terminal_test.cc)
skerry_fuzzer(printed_log SRC printed_log_fuzzer.cc DEPS skerry::platform_terminal
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/printed_log)
