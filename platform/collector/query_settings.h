// SPDX-License-Identifier: Apache-2.0
//
// The settings under `telemetry.queries`: the limits of PromQL queries. docs/reference/collector.md is the
// reference.
#pragma once

#include <chrono>
#include <cstddef>

#include "platform/collector/limits.h"
#include "platform/settings/setting_types.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {

struct QuerySettings {
  /// Includes the time in the queue.
  std::chrono::milliseconds timeout = std::chrono::minutes(2);
  std::chrono::milliseconds lookback_delta = std::chrono::minutes(5);
  /// The number of values that one query may hold in memory at once.
  std::size_t max_samples = 50'000'000;
  std::size_t max_concurrent = 8;
  /// How many further queries may wait for their turn.
  std::size_t max_queued = 1000;
  /// The memory of one query. Also applies to rules and to trace queries.
  ByteSize max_memory{kDefaultQueryBytes};

  void declare(Fields& fields);
};

}  // namespace skerry::platform::collector
