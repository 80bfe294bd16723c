// SPDX-License-Identifier: Apache-2.0
//
// The section `platform` of the project file: the engines that replace the embedded ones.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "platform/kafka/broker_limits.h"

namespace skerry::platform {

class Fields;

/// `platform.broker`: the embedded broker.
struct BrokerEntry {
  kafka::BrokerLimits limits = {};

  void declare(Fields& fields);
  /// The flags of `skerry kafka` for what differs from the defaults.
  std::vector<std::string> flags() const;
};

struct PlatformEntry {
  std::optional<std::string> etcd;
  /// The brokers. The file says `kafka: host:port` or `kafka: {brokers, properties}`.
  std::optional<std::string> kafka;
  /// librdkafka client properties. They may hold passwords: never print them.
  std::map<std::string, std::string> kafka_properties = {};
  /// The URLs of PostgreSQL, Redis and RabbitMQ for every service. They may hold passwords too.
  std::optional<std::string> database = {};
  std::optional<std::string> redis = {};
  std::optional<std::string> amqp = {};
  /// The URL of the OTLP collector that gets the telemetry of the services and the gateway.
  std::optional<std::string> otlp = {};
  /// The URL of a registry of instances other than `etcd`.
  std::optional<std::string> registry = {};
  /// The URL of the services' configuration centre.
  std::optional<std::string> config = {};

  /// Leaves `mtls` to read_mtls_settings(), and `broker` to BrokerEntry.
  void declare(Fields& fields);
};

}  // namespace skerry::platform
