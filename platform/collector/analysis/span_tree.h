// SPDX-License-Identifier: Apache-2.0
//
// SpanTree arranges the spans of a trace by what each one waited for. Spans are identified by their position in the
// trace.
#pragma once

#include <cstddef>
#include <vector>

#include "platform/collector/traces/store/stored_span.h"

namespace skerry::platform::collector {

/// A part of a span, in milliseconds since the start of its parent.
struct AwaitedChild {
  std::size_t span = 0;
  double start = 0;
  double end = 0;
};

class SpanTree {
 public:
  /// `trace` must outlive the tree.
  explicit SpanTree(const StoredTrace& trace);

  /// The spans whose parent is not in the trace, in order of their start.
  const std::vector<std::size_t>& roots() const { return roots_; }
  double duration_ms(std::size_t span) const;
  /// The children that the span waited for, in descending order of their end. Excludes consumers, and local children
  /// that outlived the span. A remote child has another clock, so it is moved into the span if it lies outside.
  std::vector<AwaitedChild> awaited_children(std::size_t span) const;
  /// The time in which the span waited for no child.
  double self_time_ms(std::size_t span) const;

 private:
  const StoredTrace& trace_;
  std::vector<std::size_t> roots_;
  std::vector<std::vector<std::size_t>> children_;
};

}  // namespace skerry::platform::collector
