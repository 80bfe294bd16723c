skerry_library(config
  SRCS config_key.cc environment.cc layers.cc registry_source.cc yaml.cc internal/references.cc internal/small_file.cc
  DEPS skerry::async skerry::etcd
  PRIVATE_DEPS yaml-cpp
  TESTS config_key_test.cc configuration_test.cc layers_test.cc registry_source_test.cc yaml_test.cc)
skerry_header_samples(config SRC header_samples.cc)

skerry_fuzzer(config_yaml SRC yaml_fuzzer.cc DEPS skerry::config
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/config_yaml)
