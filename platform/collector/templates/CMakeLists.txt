skerry_library(collector_templates
  SRCS template_expansion.cc template_functions.cc template_parser.cc template_time.cc template_value.cc
  DEPS skerry::collector_promql
  PRIVATE_DEPS skerry::http skerry::schedule skerry_re2)
