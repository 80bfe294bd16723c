// SPDX-License-Identifier: Apache-2.0
//
// Stores the records of an OTLP export request as log lines. Nested attributes become fields with dotted keys, and so
// do the members of a body that is a map. The scope's name and the event name become fields too.
#pragma once

#include <cstddef>
#include <mutex>
#include <string_view>

#include "platform/collector/logs/log_store.h"
#include "skerry/base/internal/lru_map.h"

namespace opentelemetry::proto::collector::logs::v1 {
class ExportLogsServiceRequest;
}

namespace skerry::platform::collector {

inline constexpr std::string_view kScopeNameField = "otel.scope.name";
/// Resource attributes beyond this size are dropped, and the source gets the attribute kTruncatedField.
inline constexpr std::size_t kMaxLogSourceBytes = 32 * 1024;

/// Thread-safe.
class OtlpLogWriter {
 public:
  /// `store` must outlive the writer.
  explicit OtlpLogWriter(LogStore& store) : store_(store) {}

  /// Stops at a disk error. If the sender repeats that request, it continues where it has stopped. Blocks.
  LogAppendOutcome append(const opentelemetry::proto::collector::logs::v1::ExportLogsServiceRequest& request);

 private:
  LogStore& store_;
  std::mutex mutex_;
  /// By the hash of an interrupted request, how many of its records are dealt with.
  LruMap<std::size_t, std::size_t> interrupted_;
};

}  // namespace skerry::platform::collector
