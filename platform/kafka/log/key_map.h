// SPDX-License-Identifier: Apache-2.0
//
// KeyMap holds the newest offset of each key in a range of one partition. It stores whole keys, not hashes, so that
// compaction can never confuse two keys. Pure.
//
//   keys.add("order-1", 7);
//   keys.has_newer("order-1", 3);   // true
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "platform/kafka/log/types.h"

namespace skerry::platform::kafka::log {

class KeyMap {
 public:
  /// Precondition: offsets increase from call to call.
  void add(std::string_view key, Offset offset) {
    if (const auto known = offsets_.find(key); known != offsets_.end()) {
      known->second = offset;
      return;
    }
    offsets_.emplace(key, offset);
    bytes_ += key.size() + kBytesPerKey;
  }
  bool has_newer(std::string_view key, Offset offset) const {
    const auto known = offsets_.find(key);
    return known != offsets_.end() && known->second > offset;
  }
  /// An estimate of the memory in use.
  std::size_t bytes() const { return bytes_; }

 private:
  static constexpr std::size_t kBytesPerKey = 80;

  struct Hash : std::hash<std::string_view> {
    using is_transparent = void;
  };
  std::unordered_map<std::string, Offset, Hash, std::equal_to<>> offsets_;
  std::size_t bytes_ = 0;
};

}  // namespace skerry::platform::kafka::log
