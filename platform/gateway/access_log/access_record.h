// SPDX-License-Identifier: Apache-2.0
//
// AccessRecord is one line of the access log, and its three formats.
#pragma once

#include <boost/describe/enum.hpp>

#include <chrono>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace skerry::platform::gateway {

/// Longer values are truncated.
inline constexpr std::size_t kMaxAccessFieldBytes = 1024;

enum class AccessLogFormat : std::uint8_t { kJson, kEcs, kCombined };
BOOST_DESCRIBE_ENUM(AccessLogFormat, kJson, kEcs, kCombined)

/// Empty members are left out of the line.
struct AccessRecord {
  /// When the request arrived, and how long it took until the end of the response.
  std::chrono::system_clock::time_point time;
  std::chrono::nanoseconds duration{0};
  std::string client;
  std::string method;
  std::string scheme;
  std::string host;
  std::string path;
  std::string query;
  /// "1.0", "1.1" or "2.0".
  std::string http_version;
  std::string referer;
  std::string user_agent;
  std::string subject;
  std::string route;
  std::string upstream;
  std::string cache;
  /// The code of the gateway's own error. Messages may quote the request, so they are not logged.
  std::string error;
  std::string request_id;
  std::string trace_id;
  int status = 0;
  std::uint64_t body_bytes = 0;

  /// One line with its line feed, whatever bytes the members contain.
  std::string format(AccessLogFormat as) const;
};

/// Keeps only the parameters with these names. Any other may be a token or a login code.
std::string loggable_query(std::string_view query, std::span<const std::string> names);

/// Removes the query, the fragment, path parameters such as ";jsessionid=", and user information from a URL or a path.
std::string loggable_url(std::string_view url);

}  // namespace skerry::platform::gateway
