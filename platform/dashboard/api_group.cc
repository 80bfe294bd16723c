// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/api_group.h"

#include "platform/dashboard/api/response.h"
#include "skerry/base/internal/rfc3339.h"
#include "skerry/http/uri.h"

namespace skerry::platform::dashboard {

Task<std::vector<Problem>> ApiGroup::problems() { co_return std::vector<Problem>(); }
Task<std::vector<ExpectedService>> ApiGroup::services() { co_return std::vector<ExpectedService>(); }
Task<std::vector<SearchHit>> ApiGroup::search(std::string) { co_return std::vector<SearchHit>(); }
Task<> ApiGroup::stop() { co_return; }

http::Response describe_change(http::Response response, std::string_view what) {
  set_header(response, kChangeHeader, http::percent_encode(what));
  return response;
}

std::string actor_of(const http::Request& request) {
  const std::optional<std::string> name = http::percent_decode(request.headers.get(kActorHeader).value_or(""));
  return name && !name->empty() ? *name : "dashboard";
}

std::string format_time(std::chrono::system_clock::time_point time) {
  return format_rfc3339<std::chrono::milliseconds>(time);
}

}  // namespace skerry::platform::dashboard
