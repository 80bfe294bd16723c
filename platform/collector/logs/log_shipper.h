// SPDX-License-Identifier: Apache-2.0
//
// LogShipper copies the store's lines to Elasticsearch or OpenSearch in order of arrival. The store is its buffer: the
// shipper keeps only a cursor, and lines that the store evicts before they are delivered are counted as dropped. A
// batch is retried until each of its lines is stored or refused for good.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "platform/collector/logs/log_store.h"
#include "platform/collector/logs_settings.h"
#include "skerry/async/task.h"
#include "skerry/base/internal/throttle.h"
#include "skerry/http/client.h"
#include "skerry/resilience/backoff.h"

namespace skerry::platform::collector {

struct LogShipperOptions {
  std::size_t max_batch_lines = 5000;
  std::size_t max_request_bytes = 4 * 1024 * 1024;
  /// The pause after the shipper has caught up.
  std::chrono::milliseconds batch_interval{1000};
  std::chrono::milliseconds request_timeout{60'000};
  BackoffPolicy backoff = {.first = std::chrono::milliseconds(500), .max = std::chrono::seconds(30)};
};

/// Counters since startup, and the current backlog.
struct LogShipperStatistics {
  std::uint64_t delivered_lines = 0;
  /// The cluster refused them for good.
  std::uint64_t rejected_lines = 0;
  /// The store evicted them first.
  std::uint64_t dropped_lines = 0;
  /// Requests after which something had to be sent again.
  std::uint64_t failed_requests = 0;
  std::uint64_t pending_lines = 0;
};

class LogShipper {
 public:
  /// Reads the cursor in `directory`; without one, delivery starts with the next line. Call it before the first append.
  /// Blocks. `store` and `disk` must outlive the shipper.
  static Result<std::unique_ptr<LogShipper>> open(const LogStore& store, disk::Disk& disk, const std::string& directory,
                                                  const ElasticsearchSettings& settings,
                                                  LogShipperOptions options = {});
  /// Delivers lines until it is cancelled.
  Task<> run();
  /// Thread-safe.
  LogShipperStatistics statistics() const;

 private:
  struct Batch {
    std::vector<std::string> items;
    std::uint64_t last_sequence = 0;
    bool is_full = false;
  };
  LogShipper(const LogStore& store, disk::Disk& disk, LogShipperOptions options);
  Result<> load_cursor();
  Result<> save_cursor(bool sync);
  Batch next_batch() const;
  Task<> deliver(http::Client* client, std::vector<std::string> items);
  /// Sends the first items, and removes those that need no further attempt. Fails if one does.
  Task<> send_some(http::Client* client, std::vector<std::string>* items);
  void reject(std::string_view problem);

  const LogStore& store_;
  disk::Disk& disk_;
  const LogShipperOptions options_;
  std::string cursor_path_;
  std::string url_;
  /// With the secrets as their files had them last.
  ElasticsearchSettings settings_;
  http::ClientOptions client_options_;
  /// Shrinks when the server says that a request is too large.
  std::size_t max_request_bytes_;
  /// The warning may itself become a log line that is rejected.
  skerry::internal::Throttle rejection_warnings_{std::chrono::minutes(1)};
  std::atomic<std::uint64_t> cursor_{0};
  std::atomic<std::uint64_t> delivered_{0};
  std::atomic<std::uint64_t> rejected_{0};
  std::atomic<std::uint64_t> dropped_{0};
  std::atomic<std::uint64_t> failed_requests_{0};
};

}  // namespace skerry::platform::collector
