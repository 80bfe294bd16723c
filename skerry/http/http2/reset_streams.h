// SPDX-License-Identifier: Apache-2.0
//
// Http2ResetStreams remembers the streams that this side recently reset. Their frames may still be in flight and are
// ignored; a frame on any other closed stream is an error (RFC 9113 section 5.1).
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

namespace skerry::http::internal {

class Http2ResetStreams {
 public:
  /// How many IDs are remembered. Every ID up to the highest forgotten one is assumed to be reset.
  static constexpr std::size_t kMaxKept = 64;

  void add(std::int32_t id) {
    if (kept_.size() < kMaxKept) return kept_.push_back(id);
    std::int32_t& oldest = kept_[oldest_];
    highest_forgotten_ = std::max(highest_forgotten_, oldest);
    oldest = id;
    oldest_ = (oldest_ + 1) % kMaxKept;
  }
  bool may_contain(std::int32_t id) const {
    return id <= highest_forgotten_ || std::ranges::find(kept_, id) != kept_.end();
  }

 private:
  std::vector<std::int32_t> kept_;
  std::size_t oldest_ = 0;
  std::int32_t highest_forgotten_ = 0;
};

}  // namespace skerry::http::internal
