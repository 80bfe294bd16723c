skerry_library(platform_settings
  SRCS failed_checks.cc fields.cc json_schema.cc nearest_key.cc setting_shape.cc setting_types.cc setting_value.cc
       settings_document.cc yaml_positions.cc env_file.cc overlay.cc project_source.cc
       objection.cc expanded_values.cc
  DEPS skerry::base
  PRIVATE_DEPS skerry::config skerry::process yaml-cpp
  TESTS fields_test.cc yaml_positions_test.cc env_file_test.cc overlay_test.cc
  TEST_DEPS skerry::config)
skerry_fuzzer(env_file SRC env_file_fuzzer.cc DEPS skerry::platform_settings skerry::config
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/env_file)
