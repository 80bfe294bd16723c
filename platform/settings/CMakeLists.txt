skerry_library(platform_settings
  SRCS failed_checks.cc fields.cc json_schema.cc nearest_key.cc setting_shape.cc setting_types.cc setting_value.cc
       settings_document.cc yaml_positions.cc
  DEPS skerry::base
  PRIVATE_DEPS skerry::config yaml-cpp
  TESTS fields_test.cc yaml_positions_test.cc)
