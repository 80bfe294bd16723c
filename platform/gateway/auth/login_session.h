// SPDX-License-Identifier: Apache-2.0
//
// LoginSession is what a browser keeps, encrypted, between requests. Cookies of earlier versions must stay readable.
#pragma once

#include <boost/describe/class.hpp>

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "skerry/base/clock.h"

namespace skerry::platform::gateway {

/// Times are Unix seconds. A token is kept only if a setting needs it.
struct LoginSession {
  std::int64_t expires = 0;
  std::map<std::string, std::vector<std::string>> claims = {};
  std::optional<std::string> access_token = {}, refresh_token = {}, id_token = {};
  std::optional<std::int64_t> access_expires = {}, refresh_at = {};
  /// Stays the same through refreshes.
  std::optional<std::string> id = {};
};
BOOST_DESCRIBE_STRUCT(LoginSession, (),
                      (expires, claims, access_token, refresh_token, id_token, access_expires, refresh_at, id))

inline std::int64_t login_time() { return std::chrono::system_clock::to_time_t(system_now()); }

}  // namespace skerry::platform::gateway
