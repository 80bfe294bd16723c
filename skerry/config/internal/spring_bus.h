// SPDX-License-Identifier: Apache-2.0
//
// Spring Cloud Bus: the events by which Spring's programs ask each other to read their configuration again.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/config/internal/centre_url.h"

namespace skerry::config::internal {

struct BusOptions {
  std::string instance;
  /// The service's own connections.
  std::string amqp;
  std::string kafka;
  std::map<std::string, std::string> kafka_properties;
};

class SpringBus {
 public:
  /// `choice` must outlive this object.
  SpringBus(const CentreChoice& choice, BusOptions options) : choice_(choice), options_(std::move(options)) {}

  /// Fails if the program has no address of the broker, or no client for it.
  Result<> check() const;
  /// Listens until cancelled, whatever happens to the broker.
  Task<> run();

  // For the transports.
  const BusOptions& options() const { return options_; }
  const std::string& topic() const { return choice_.bus_topic; }
  /// Events may have been missed before each success.
  void note_connection(const Result<>& state);
  /// Returns the acknowledgement if the message has asked this instance to refresh.
  std::optional<std::string> handle(std::string_view message);

 private:
  Task<> listen_on_amqp();

  const CentreChoice& choice_;
  const BusOptions options_;
  bool is_failing_ = false;
};

/// In skerry::config_kafka_bus.
Task<> listen_on_kafka(SpringBus& bus);

}  // namespace skerry::config::internal
