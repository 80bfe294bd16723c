skerry_library(process
  SRCS admin_routes.cc options.cc readiness.cc tls_files.cc internal/option_parsing.cc reports/call_report.cc
       reports/task_report.cc internal/caller_rules.cc internal/identity.cc
  DEPS skerry::grpc skerry::http skerry::net skerry::telemetry
  PRIVATE_DEPS skerry::profile
  TESTS admin_routes_test.cc readiness_test.cc internal/caller_rules_test.cc)
skerry_header_samples(process SRC header_samples.cc)
skerry_keep_lines_for_tests(skerry_process)
