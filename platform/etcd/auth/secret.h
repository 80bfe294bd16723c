// SPDX-License-Identifier: Apache-2.0
//
// Constant-time comparison of client input with a secret. The duration does not reveal where the two differ, which
// prevents timing attacks.
#pragma once

#include <cstddef>
#include <string_view>

namespace skerry::platform::etcd {

inline bool is_same_secret(std::string_view one, std::string_view other) {
  if (one.size() != other.size()) return false;
  volatile unsigned char difference = 0;
  for (std::size_t i = 0; i < one.size(); ++i) difference = difference | static_cast<unsigned char>(one[i] ^ other[i]);
  return difference == 0;
}

/// For containers.
struct SameSecret {
  bool operator()(std::string_view one, std::string_view other) const { return is_same_secret(one, other); }
};

}  // namespace skerry::platform::etcd
