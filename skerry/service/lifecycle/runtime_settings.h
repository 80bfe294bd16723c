// SPDX-License-Identifier: Apache-2.0
//
// RuntimeSettings applies the document public/runtime/{service}, which every Service follows: the log level, limits on
// requests, and the credentials and pool of the database. A field that is absent has the value that the service was
// started with. See docs/build/configuration.md.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "skerry/async/live.h"
#include "skerry/async/sync.h"
#include "skerry/http/message.h"
#include "skerry/service/lifecycle/configuration.h"
#include "skerry/service/lifecycle/own_database.h"
#include "skerry/telemetry/log.h"

namespace skerry::internal {

/// Thread-safe after follow().
class RuntimeSettings {
 public:
  RuntimeSettings();

  /// Call once, before the service starts. `database` may be null; it and `logger` must outlive the watches.
  Result<> follow(ServiceConfiguration& configuration, const std::string& service, telemetry::Logger& logger,
                  OwnDatabase* database, sql::DatabaseOptions database_options);
  /// Opens the database with the options of the command line, unless the document has already opened it.
  Task<> connect(OwnDatabase* database);

  /// While this is false, requests need not pass through handle().
  bool has_limits() const { return has_limits_.load(std::memory_order_relaxed); }
  /// Calls `next` within the limits.
  Task<http::Response> handle(http::Request request, http::Handler next);
  /// The gRPC calls that handle() has refused, which no metric of the gRPC server counts.
  std::uint64_t refused_calls() const { return refused_calls_.load(std::memory_order_relaxed); }

 private:
  struct Limits;
  Task<> apply(std::optional<std::string> text);
  Task<> reconfigure_database(std::optional<sql::DatabaseOptions> options);
  static Result<> admit(const Limits& limits, std::uint64_t running);

  telemetry::Logger* logger_ = nullptr;
  telemetry::LogLevel initial_level_ = telemetry::LogLevel::kInfo;
  bool is_level_changed_ = false;
  OwnDatabase* database_ = nullptr;
  sql::DatabaseOptions initial_options_;
  // Keeps connect() and reconfigure() from overlapping.
  Mutex database_mutex_;
  bool is_database_changed_ = false;

  const Live<std::shared_ptr<const Limits>> limits_;
  std::atomic<bool> has_limits_{false};
  std::atomic<std::uint64_t> running_{0};
  std::atomic<std::uint64_t> refused_calls_{0};
};

}  // namespace skerry::internal
