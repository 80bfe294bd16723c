skerry_library(platform_settings
  SRCS setting_node.cc setting_types.cc
  DEPS skerry::base
  PRIVATE_DEPS skerry::config)
