skerry_library(telemetry
  SRCS ambient.cc attribute.cc baggage.cc log.cc stream_sink.cc metrics.cc runtime_metrics.cc sampler.cc span.cc
       span_context.cc span_data.cc telemetry.cc trace_id.cc internal/ecs_log.cc internal/prometheus_protobuf.cc
       metrics/process_metrics.cc metrics/prometheus_text.cc metrics/registry.cc
       internal/process_logger.cc
  DEPS skerry::async
  PRIVATE_DEPS fmt::fmt prometheus-cpp::core
  TESTS ambient_test.cc attribute_test.cc baggage_test.cc export_queue_test.cc log_test.cc metrics_test.cc
        runtime_metrics_test.cc sampler_test.cc span_context_test.cc span_test.cc telemetry_test.cc trace_id_test.cc)
skerry_header_samples(telemetry SRC header_samples.cc)

skerry_fuzzer(propagation SRC propagation_fuzzer.cc DEPS skerry::telemetry
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/propagation)
