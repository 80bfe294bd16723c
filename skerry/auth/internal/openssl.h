// SPDX-License-Identifier: Apache-2.0
//
// Adapters between OpenSSL's C interface and C++ types.
#pragma once

#include <memory>
#include <string>
#include <string_view>

namespace skerry::auth::internal {

template <class T>
using Owned = std::unique_ptr<T, void (*)(T*)>;

inline const unsigned char* input(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}
inline unsigned char* output(std::string& bytes) { return reinterpret_cast<unsigned char*>(bytes.data()); }
inline int length(std::string_view bytes) { return static_cast<int>(bytes.size()); }

}  // namespace skerry::auth::internal
