// SPDX-License-Identifier: Apache-2.0
#include "platform/project/platform_entry.h"

#include <fmt/format.h>

#include "platform/hosting/registry_access.h"
#include "platform/project/mtls_settings.h"
#include "platform/project/name_pairs.h"
#include "platform/settings/fields.h"

namespace skerry::platform {
namespace {

std::optional<std::string> secret_text(const SettingValue& value) {
  if (!value.is_set()) return std::nullopt;
  Secret secret;
  value.read(secret);
  return secret.value;
}

std::optional<std::string> read_addresses(const SettingValue& value) {
  return value.is_list() ? read_comma_list(value) : secret_text(value);
}

/// The clients know the variants of a scheme, such as redis+cluster://. Never quotes the URL.
std::optional<std::string> read_engine_url(const SettingValue& value, std::initializer_list<std::string_view> schemes) {
  if (!value.is_set()) return std::nullopt;
  std::optional<std::string> url = value.is_text() ? secret_text(value) : std::nullopt;
  for (const std::string_view scheme : schemes) {
    if (url && (url->empty() || (url->substr(0, url->find_first_of("+:")) == scheme && url->contains("://"))))
      return url;
  }
  value.refuse(fmt::format("expected a URL such as {}://user:password@host", *schemes.begin()));
  return std::nullopt;
}

struct KafkaKeys {
  std::optional<std::string> brokers;
  TextsByName properties;

  void declare(Fields& fields) {
    static constexpr KeyAdvice kAdvice[] = {
        {" host hosts url servers bootstrap_servers bootstrap-servers bootstrap.servers ", "use brokers"}};
    fields.advise(kAdvice);
    brokers = read_addresses(fields.custom<TextList>("brokers", "The brokers, as `host:port`."));
    const SettingValue pairs = fields.custom<TextsByName, TextList>("properties", "The properties of librdkafka.");
    for (const auto& [name, value] : read_name_pairs(pairs)) {
      if (!value.is_set()) value.refuse("the value is missing; quote a value that has a comma or a #");
      if (name.ends_with(".location") && value.with(References::kVerbatim).text() != "probe") {
        FilePath path;
        value.read(path);
        properties[name] = path.value;
      } else {
        properties[name] = secret_text(value).value_or("");
      }
    }
  }
};

}  // namespace

void BrokerEntry::declare(Fields& fields) {
  for (const kafka::LimitSetting& setting : kafka::kLimitSettings) {
    std::size_t& value = limits.*setting.value;
    if (setting.key.ends_with("_bytes")) {
      fields.add_size(setting.key, value, setting.description);
    } else {
      fields.add(setting.key, value, setting.description);
    }
    if (value < 1 || value > setting.upper_bound)
      fields.refuse(setting.key, fmt::format("expected 1 to {}", setting.upper_bound));
  }
}

std::vector<std::string> BrokerEntry::flags() const {
  std::vector<std::string> changed;
  for (const kafka::LimitSetting& setting : kafka::kLimitSettings) {
    if (limits.*setting.value == kafka::BrokerLimits().*setting.value) continue;
    changed.push_back(fmt::format("{}={}", kafka::limit_flag(setting.key), limits.*setting.value));
  }
  return changed;
}

void PlatformEntry::declare(Fields& fields) {
  for (const char* key : {"etcd", "kafka", "database", "redis", "amqp", "otlp"}) {
    if (const SettingValue url = fields.lookup(key); url.is_written() && !url.is_set())
      url.refuse("the key has no value; give it one or remove it");
  }
  etcd = read_addresses(fields.custom<TextList>("etcd", "The URLs of etcd, instead of the embedded registry."));
  const SettingValue brokers = fields.custom<TextList, KafkaKeys>("kafka", "Kafka, instead of the embedded broker.");
  KafkaKeys keys;
  if (brokers.is_mapping()) read_setting(brokers, keys);
  kafka = brokers.is_mapping() ? keys.brokers : read_addresses(brokers);
  kafka_properties = keys.properties;
  database = read_engine_url(fields.custom<Secret>("database", "The URL of PostgreSQL or MySQL, instead of SQLite."),
                             {"postgres", "postgresql", "mysql", "mariadb"});
  redis = read_engine_url(fields.custom<Secret>("redis", "The URL of Redis."), {"redis", "rediss"});
  amqp = read_engine_url(fields.custom<Secret>("amqp", "The URL of RabbitMQ, for work queues."), {"amqp", "amqps"});
  otlp = secret_text(fields.custom<Secret>("otlp", "The URL of an OTLP collector, instead of the embedded one."));
  if (fields.add("registry", registry, "The URL of a registry of instances other than etcd.")) {
    registry = absolute_registry_url(*registry, fields.rules().folder);
  }
  if (fields.add("config", config,
                 "The URL of the services' configuration centre, with shared documents and profiles.")) {
    config = absolute_registry_url(*config, fields.rules().folder);
  }
  fields.custom<std::optional<MtlsSettings>>("mtls", "Mutual TLS between services.");
  fields.custom<BrokerEntry>("broker", "The limits of the embedded broker.");
}

}  // namespace skerry::platform
