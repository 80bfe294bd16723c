// SPDX-License-Identifier: Apache-2.0
//
// Sha256: the checksum at the end of a snapshot.
//
//   Sha256 sum;
//   sum.add(bytes);
//   std::string digest = sum.finish();      // 32 bytes
#pragma once

#include <memory>
#include <string>
#include <string_view>

namespace skerry::platform::etcd {

class Sha256 {
 public:
  static constexpr std::size_t kBytes = 32;

  Sha256();
  ~Sha256();
  Sha256(const Sha256&) = delete;
  Sha256& operator=(const Sha256&) = delete;

  void add(std::string_view bytes);
  /// Call only once.
  std::string finish();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace skerry::platform::etcd
