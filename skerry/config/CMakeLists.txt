skerry_library(config
  SRCS config_key.cc environment.cc layers.cc registry_source.cc yaml.cc internal/references.cc internal/small_file.cc
  DEPS skerry::async skerry::etcd
  PRIVATE_DEPS yaml-cpp
  TESTS config_key_test.cc configuration_test.cc layers_test.cc registry_source_test.cc yaml_test.cc)
skerry_header_samples(config SRC header_samples.cc)

skerry_fuzzer(config_yaml SRC yaml_fuzzer.cc DEPS skerry::config
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/config_yaml)

# What a running instance needs of the configuration centre.
skerry_library(config_subscription
  SRCS gray_release.cc history.cc secrets.cc subscriber.cc subscription.cc registry/journal.cc registry/reports.cc
       internal/local_copy.cc
  DEPS skerry::config
  PRIVATE_DEPS skerry::auth_crypto skerry::disk)

# toml++ is used header-only, so programs that link the installed library do not need it.
skerry_library(config_store
  SRCS archive.cc store.cc formats/convert.cc formats/properties.cc formats/schema_set.cc formats/toml.cc
       internal/followers.cc
  DEPS skerry::config_subscription
  TESTS gray_release_test.cc secrets_test.cc formats/convert_test.cc formats/schema_set_test.cc
        subscription_test.cc models_test.cc
  TEST_DEPS skerry::disk skerry::sim)
target_include_directories(skerry_config_store SYSTEM PRIVATE ${SKERRY_TOML_HEADERS})

skerry_fuzzer(config_formats SRC formats/convert_fuzzer.cc DEPS skerry::config_store
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/config_formats)
