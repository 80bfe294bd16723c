// SPDX-License-Identifier: Apache-2.0
//
// Finds traces by what they were about and how they ended. Unlike in Jaeger's search, different spans of a trace may
// meet different conditions. The functions block on file I/O.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "platform/collector/traces/requests/request_summary.h"
#include "platform/collector/traces/store/trace_store.h"

namespace skerry::platform::collector {

inline constexpr std::size_t kMaxRequestsPerPage = 500;

struct RequestQuery {
  /// The start of a matching span, in nanoseconds since 1970, both ends included.
  std::uint64_t from = 0;
  std::uint64_t to = std::numeric_limits<std::uint64_t>::max();
  bool with_internal = false;
  /// One span must meet these three.
  std::string service = {};
  std::string operation = {};
  std::uint64_t min_duration = 0;
  /// The trace has a failed span, whatever came of it.
  bool with_errors = false;
  std::optional<RequestResult> result = {};
  /// The lowest and the highest HTTP status.
  std::optional<std::pair<int, int>> status = {};
  std::string outcome = {};
  /// The id of an order, a saga, an event or a task.
  std::string id = {};
  /// As TraceQuery::tags.
  std::vector<std::pair<std::string, std::string>> attributes = {};
  /// Each must occur in a span's service, name, error or string attributes, ignoring the case of ASCII letters.
  std::vector<std::string> texts = {};
  /// A page may have more, because traces with the same start stay together.
  std::size_t limit = 50;
  /// The `next` of the previous page.
  std::optional<std::uint64_t> cursor = {};
};

struct RequestPage {
  /// Latest first.
  std::vector<RequestSummary> requests;
  /// Set if the limit or the deadline ended the search: the latest time that is still to be searched.
  std::optional<std::uint64_t> next;
};

RequestPage search_requests(const TraceStore& store, const RequestQuery& query,
                            std::chrono::steady_clock::time_point deadline);

/// The other traces that belong to this one, such as a rollback in the background: those with the same order or saga,
/// those that link to it, and those that it links to. At most kMaxSummaryItems; `next` says that there may be more.
RequestPage related_requests(const TraceStore& store, const StoredTrace& trace, const RequestSummary& summary,
                             std::chrono::steady_clock::time_point deadline);

}  // namespace skerry::platform::collector
