// SPDX-License-Identifier: Apache-2.0
//
// A Lua script for Client::eval. Create it once: the constructor computes the digest by which the server caches it.
#pragma once

#include <string>

namespace skerry::redis {

class Script {
 public:
  explicit Script(std::string source);

  const std::string& source() const { return source_; }
  /// The SHA-1 digest of the source, in hexadecimal.
  const std::string& digest() const { return digest_; }

 private:
  std::string source_;
  std::string digest_;
};

}  // namespace skerry::redis
