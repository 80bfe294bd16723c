// SPDX-License-Identifier: Apache-2.0
//
// A client's state on one worker. It takes a request to the right server, follows redirections, repeats the request
// when that is safe, and records its span and metrics.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>

#include "skerry/redis/client/topology.h"
#include "skerry/redis/protocol/command_traits.h"
#include "skerry/redis/routing/remedy.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::redis::internal {

inline constexpr std::size_t kMaxClientWorkers = 2 * 1024 + 1;
inline constexpr std::size_t kMaxCachedCommandNames = 512;

struct Request {
  Batch batch;
  /// The name in spans and metrics.
  std::string_view operation;
  std::uint16_t slot = 0;
  /// Whether the commands may run twice.
  bool is_repeatable = true;
  /// Whether an error reply means that the request failed as a whole. False for a pipeline.
  bool is_atomic = true;
  bool needs_dedicated_connection = false;
  /// Whether the last failed attempt ended with an error reply, as opposed to none.
  bool was_refused = false;
  /// The server that got the request. If set beforehand, it gets the only attempt.
  std::shared_ptr<Node> node = {};
  /// The dedicated connection that got the request. If set beforehand, it gets the only attempt.
  std::unique_ptr<Node::Lease> lease = {};
  /// The operation's histogram, if classify() has already looked it up.
  std::optional<telemetry::Histogram> duration = {};
};

class Dispatcher {
 public:
  explicit Dispatcher(std::shared_ptr<const Settings> settings);

  bool is_cluster() const { return settings_->deployment == Deployment::kCluster; }
  const ClientOptions& options() const { return settings_->options; }
  Topology& topology() { return *topology_; }

  /// Sets the request's slot and properties from the caller's commands, or rejects one of them.
  Result<> classify(Request& request, std::span<const Command> commands);
  /// Loads the topology for the first time.
  Task<> discover();
  /// Fills in the replies. An atomic request fails with its first error reply.
  Task<> execute(Request& request);

 private:
  struct KnownCommand {
    CommandTraits traits;
    telemetry::Histogram duration;
  };
  struct NameHash : std::hash<std::string_view> {
    using is_transparent = void;
  };

  using KnownCommands = std::unordered_map<std::string, KnownCommand, NameHash, std::equal_to<>>;

  const KnownCommand& known(std::string_view name);
  Task<> deliver_in_span(Request& request);
  Task<> deliver(Request& request);
  Task<> send_dedicated(Request& request);
  /// For a request whose caller will not get the replies.
  Task<> put_back(Request& request);
  void apply(const Remedy& remedy, Request& request);

  const std::shared_ptr<const Settings> settings_;
  const std::shared_ptr<Topology> topology_;
  /// The owner of the histograms in known_.
  telemetry::Telemetry* telemetry_ = nullptr;
  KnownCommands known_;
  /// Entries of known_ by a hash that is much cheaper than its own.
  std::array<const KnownCommands::value_type*, 32> recent_{};
};

/// What the copies of a client share. Each worker touches only its own dispatcher.
class Dispatchers {
 public:
  explicit Dispatchers(std::shared_ptr<const Settings> settings) : settings_(std::move(settings)) {}
  ~Dispatchers() { settings_->closed.set(); }
  Dispatchers(const Dispatchers&) = delete;
  Dispatchers& operator=(const Dispatchers&) = delete;

  Dispatcher& local() {
    std::unique_ptr<Dispatcher>& dispatcher = by_worker_.at(Worker::current()->index());
    if (!dispatcher) dispatcher = std::make_unique<Dispatcher>(settings_);
    return *dispatcher;
  }

 private:
  const std::shared_ptr<const Settings> settings_;
  std::array<std::unique_ptr<Dispatcher>, kMaxClientWorkers> by_worker_;
};

}  // namespace skerry::redis::internal
