// SPDX-License-Identifier: Apache-2.0
//
// What the dashboard's routes in this folder share.
#pragma once

#include <boost/json/fwd.hpp>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "platform/dashboard/api_group.h"
#include "platform/dashboard/etcd_registry.h"
#include "skerry/discovery/instance.h"

namespace skerry::platform {

using Problems = std::vector<dashboard::Problem>;
using SearchHits = std::vector<dashboard::SearchHit>;

/// The most results that one kind of thing contributes to a search.
inline constexpr std::size_t kMaxSearchHits = 10;

/// Returns a response that browsers do not cache.
http::Response json_reply(const boost::json::value& content);
http::Response json_text_reply(std::string json);

/// Reads the JSON body of a change. A misspelt field is an error, because it could widen the change.
template <class T>
Task<T> read_change(http::Request& request) {
  return http::read_json<T>(request, http::kMaxBoundBodyBytes, /*reject_unknown_fields=*/true);
}

/// Returns the address of a page: {"events", "topic", "a b"} is "#/events/topic/a%20b".
std::string page_link(const std::vector<std::string>& segments);
/// "1 task", "2 tasks".
std::string counted(std::int64_t count, std::string_view noun);

/// Skips the entries that are not instances.
Task<std::vector<discovery::Instance>> registered_instances(dashboard::ReadRegistry read_registry);

}  // namespace skerry::platform
