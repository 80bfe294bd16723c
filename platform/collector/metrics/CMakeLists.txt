skerry_library(collector_series
  SRCS labels.cc native_histogram.cc regex_groups.cc
  DEPS skerry::base skerry::collector_storage
  PRIVATE_DEPS skerry_re2
  TESTS labels_test.cc native_histogram_test.cc)

skerry_library(collector_metrics
  SRCS block.cc block_remainder.cc chunk.cc chunk_format.cc exemplar_log.cc head.cc head_log.cc histogram_chunk.cc
       index_cache.cc label_index.cc selection.cc protobuf_fields.cc
       cardinality.cc metrics_service.cc remote_write.cc series_store.cc service_series.cc write_report.cc
       delta_totals.cc otlp_metrics.cc otlp_names.cc rule_storage.cc label_filter.cc
  DEPS skerry::collector_series skerry::collector_settings skerry::disk skerry::http skerry::proto_otlp
  PRIVATE_DEPS Snappy::snappy PkgConfig::zstd
  TESTS chunk_test.cc remote_write_test.cc series_store_test.cc otlp_metrics_test.cc rule_storage_test.cc
        stored_histograms_test.cc series_deletion_test.cc label_filter_test.cc
  TEST_DEPS Snappy::snappy)

skerry_fuzzer(series SRC series_fuzzer.cc DEPS skerry::collector_metrics Snappy::snappy
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/series)
