skerry_library(config
  SRCS config_key.cc environment.cc layers.cc registry_source.cc yaml.cc internal/references.cc
  DEPS skerry::async skerry::etcd
  PRIVATE_DEPS yaml-cpp
  TESTS config_key_test.cc configuration_test.cc layers_test.cc registry_source_test.cc yaml_test.cc)
skerry_header_samples(config SRC header_samples.cc)

skerry_fuzzer(config_yaml SRC yaml_fuzzer.cc DEPS skerry::config
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/config_yaml)

# What a running instance needs of the configuration centre.
skerry_library(config_subscription
  SRCS gray_release.cc history.cc secrets.cc subscriber.cc subscription.cc registry/journal.cc registry/reports.cc
       internal/local_copy.cc internal/apply_decrypted.cc
  DEPS skerry::config
  PRIVATE_DEPS skerry::auth_crypto skerry::disk)

# toml++ is used header-only, so programs that link the installed library do not need it.
skerry_library(config_formats
  SRCS formats/convert.cc formats/properties.cc formats/schema_set.cc formats/toml.cc formats/compose.cc
       formats/spring_binder.cc formats/spring_name.cc formats/spring_placeholders.cc formats/spring_profiles.cc
       formats/spring_text.cc internal/document_checks.cc
  DEPS skerry::config)
target_include_directories(skerry_config_formats SYSTEM PRIVATE ${SKERRY_TOML_HEADERS})

# Shared documents, profiles, and the centres other than etcd.
skerry_library(config_centres
  SRCS centres/consul_centre.cc centres/document_names.cc centres/file_centre.cc centres/http_servers.cc
       centres/nacos_centre.cc centres/spring_centre.cc follow/in_centre.cc follow/in_etcd.cc follow/layer_target.cc
       follow/sealed_copy.cc internal/centre.cc internal/centre_url.cc internal/spring_bus.cc
  DEPS skerry::config_formats skerry::config_subscription
  PRIVATE_DEPS skerry::amqp skerry::disk skerry::nacos
  TESTS formats/compose_test.cc internal/centre_url_test.cc)

# For programs that listen to Spring Cloud Bus on Kafka, so that the others do not link librdkafka.
skerry_library(config_kafka_bus
  SRCS centres/kafka_bus.cc
  DEPS skerry::config_centres
  PRIVATE_DEPS skerry::kafka)
target_link_options(skerry_config_kafka_bus INTERFACE LINKER:--undefined=skerry_config_kafka_bus)

skerry_library(config_store
  SRCS archive.cc store.cc internal/followers.cc
  DEPS skerry::config_formats skerry::config_subscription
  TESTS gray_release_test.cc secrets_test.cc formats/convert_test.cc formats/schema_set_test.cc
        subscription_test.cc models_test.cc
  TEST_DEPS skerry::disk skerry::sim)

skerry_fuzzer(config_formats SRC formats/convert_fuzzer.cc DEPS skerry::config_store
  CORPUS ${PROJECT_SOURCE_DIR}/tests/fuzz/corpus/config_formats)
