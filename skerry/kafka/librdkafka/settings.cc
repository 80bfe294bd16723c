// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/librdkafka/settings.h"

#include <utility>

#include "skerry/kafka/internal/property_names.h"

namespace skerry::kafka::internal {
namespace {

// librdkafka has two names for some properties. Returns the one that this library uses.
std::string canonical_name(const std::string& name) {
  constexpr std::pair<std::string_view, std::string_view> kAliases[] = {
      {"compression.codec", "compression.type"},
      {"delivery.timeout.ms", "message.timeout.ms"},
      {"max.in.flight", "max.in.flight.requests.per.connection"},
      {"metadata.broker.list", "bootstrap.servers"},
      {"queue.buffering.max.ms", "linger.ms"},
      {"request.required.acks", "acks"},
  };
  for (const auto& [alias, canonical] : kAliases) {
    if (name == alias) return std::string(canonical);
  }
  return name;
}

}  // namespace

Settings::Settings(const ConnectionOptions& connection) : overrides_(connection.properties) {
  fix("bootstrap.servers", connection.brokers);
  set("client.id", connection.client_id);
  // Route logs through the event queue so that librdkafka's threads do not call into this code.
  fix("log.queue", "true");
  set("log.thread.name", "false");
  // Small requests must not wait for the previous response.
  set("socket.nagle.disable", "true");
  // Time out on a hung broker, and reconnect to one that is down with a backoff of at most one second.
  set("socket.timeout.ms", "10000");
  set("socket.connection.setup.timeout.ms", "5000");
  set("reconnect.backoff.ms", "50");
  set("reconnect.backoff.max.ms", "1000");
  // New topics and partitions are discovered within this interval.
  set("topic.metadata.refresh.interval.ms", "5000");
  set("topic.metadata.propagation.max.ms", "5000");
}

void Settings::fix(const std::string& name, std::string value) {
  fixed_.insert(name);
  values_[name] = std::move(value);
}

Result<std::map<std::string, std::string>> Settings::merged() const {
  std::map<std::string, std::string> merged = values_;
  for (const auto& [given, value] : overrides_) {
    if (is_own_property(given)) continue;
    const std::string name = canonical_name(given);
    if (fixed_.contains(name) && value != values_.at(name)) {
      const char* advice = name == "bootstrap.servers"
                               ? "set the brokers with --kafka or the `brokers` option"
                               : "remove the property, or use the corresponding option if there is one";
      return fail(Error::invalid_argument("the Kafka property {} cannot be changed from \"{}\": {}", given,
                                          values_.at(name), advice));
    }
    merged[name] = value;
  }
  return merged;
}

Result<> check_range(std::string_view option, std::int64_t value, std::int64_t low, std::int64_t high) {
  if (value >= low && value <= high) return {};
  return fail(Error::invalid_argument("{} is {}: it must be between {} and {}", option, value, low, high));
}

}  // namespace skerry::kafka::internal
