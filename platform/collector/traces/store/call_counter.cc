// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/traces/store/call_counter.h"

#include <algorithm>
#include <functional>
#include <map>
#include <string_view>
#include <utility>

namespace skerry::platform::collector {
namespace {

// IDs are random, so a simple combination is enough.
std::uint64_t node_id(std::uint64_t trace, std::uint64_t span) { return trace * 0x9E3779B97F4A7C15U ^ span; }

}  // namespace

void CallCounter::add(const Segment& segment) {
  const std::string* service = &*services_.insert(segment.service()).first;
  for (const SpanIndex::Entry& entry : segment.index().entries()) {
    if (entry.start < from_ || entry.start >= to_) continue;
    const std::uint64_t parent = entry.parent == 0 ? 0 : node_id(entry.trace, entry.parent);
    spans_.push_back({node_id(entry.trace, entry.span), parent, entry.start, service});
  }
  if (spans_.size() <= max_spans_) return;
  const auto first_dropped = spans_.begin() + static_cast<std::ptrdiff_t>(max_spans_);
  std::ranges::nth_element(spans_, first_dropped, std::greater(), &Node::start);
  from_ = first_dropped->start + 1;
  spans_.erase(first_dropped, spans_.end());
}

std::vector<ServiceCall> CallCounter::calls() && {
  std::ranges::sort(spans_, {}, &Node::id);
  std::map<std::pair<std::string_view, std::string_view>, std::uint64_t> counts;
  for (const Node& child : spans_) {
    if (child.parent == 0) continue;
    const auto parent = std::ranges::lower_bound(spans_, child.parent, {}, &Node::id);
    if (parent == spans_.end() || parent->id != child.parent || parent->service == child.service) continue;
    ++counts[{*parent->service, *child.service}];
  }
  std::vector<ServiceCall> calls;
  for (const auto& [edge, count] : counts) calls.push_back({std::string(edge.first), std::string(edge.second), count});
  return calls;
}

}  // namespace skerry::platform::collector
