// SPDX-License-Identifier: Apache-2.0
//
// KeyCopy is what an issuer last published, in a file that outlasts a restart.
#pragma once

#include <boost/describe/class.hpp>

#include <cstdint>
#include <string>

#include "skerry/async/task.h"

namespace skerry::auth::internal {

struct KeyCopy {
  /// Unix time in milliseconds.
  std::int64_t fetched_at = 0;
  /// Empty if the keys' URL is configured.
  std::string discovery;
  std::string jwks;
};
BOOST_DESCRIBE_STRUCT(KeyCopy, (), (fetched_at, discovery, jwks))

/// Empty if `folder` is.
std::string key_copy_file(const std::string& folder, const std::string& issuer, const std::string& url);
Task<> write_key_copy(std::string file, KeyCopy copy);
/// Fails with NOT_FOUND if there is none.
Task<KeyCopy> read_key_copy(std::string file);

}  // namespace skerry::auth::internal
