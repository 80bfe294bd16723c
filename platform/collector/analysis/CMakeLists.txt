skerry_library(collector_anomalies
  SRCS
    anomalies.cc
    anomaly_recorder.cc
    anomaly_windows.cc
    log_anomalies.cc
    log_patterns.cc
    metric_anomalies.cc
    statistics.cc
  DEPS skerry::collector_logs skerry::collector_series skerry::collector_settings
  TESTS anomalies_test.cc log_patterns_test.cc statistics_test.cc
  TEST_DEPS skerry::collector_promql)

skerry_library(collector_analysis
  SRCS
    call_pairs.cc
    critical_path.cc
    endpoints.cc
    instance_metrics.cc
    jaeger_monitor.cc
    parameters.cc
    peers.cc
    release_comparison.cc
    span_metrics.cc
    span_tree.cc
    symptoms/blame.cc
    symptoms/recent_work.cc
    symptoms/symptom_finder.cc
    symptoms/unhandled_messages.cc
    symptoms/usual_time.cc
    analysis.cc
  DEPS skerry::collector_anomalies skerry::collector_jaeger skerry::collector_metrics skerry::collector_promql
       skerry::collector_requests skerry::collector_traces skerry::http skerry::platform_watch
  TESTS critical_path_test.cc endpoints_test.cc release_comparison_test.cc span_metrics_test.cc
        symptoms/blame_test.cc symptoms/symptom_finder_test.cc)

skerry_fuzzer(log_patterns SRC log_patterns_fuzzer.cc DEPS skerry::collector_anomalies
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/log_patterns)
