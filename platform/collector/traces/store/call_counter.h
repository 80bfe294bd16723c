// SPDX-License-Identifier: Apache-2.0
//
// CallCounter counts the calls between services in the latest spans of a time range. A call is a span whose parent
// belongs to another service. Segments must arrive in descending order of their latest span.
#pragma once

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "platform/collector/traces/store/segment.h"
#include "platform/collector/traces/store/trace_query.h"

namespace skerry::platform::collector {

class CallCounter {
 public:
  /// Considers the latest `max_spans` spans that started in [from, to).
  CallCounter(std::uint64_t from, std::uint64_t to, std::size_t max_spans)
      : from_(from), to_(to), max_spans_(max_spans) {}

  /// Whether spans that started at `max_start` or earlier can be skipped.
  bool is_complete(std::uint64_t max_start) const { return max_start < from_; }
  void add(const Segment& segment);
  /// Sorted by the names of the services.
  std::vector<ServiceCall> calls() &&;

 private:
  struct Node {
    std::uint64_t id;
    /// 0 for a root.
    std::uint64_t parent;
    std::uint64_t start;
    const std::string* service;
  };

  /// Rises as older spans are dropped, so that all services cover the same time.
  std::uint64_t from_;
  const std::uint64_t to_;
  const std::size_t max_spans_;
  std::set<std::string> services_;
  std::vector<Node> spans_;
};

}  // namespace skerry::platform::collector
