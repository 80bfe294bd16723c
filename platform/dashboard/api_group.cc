// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/api_group.h"

#include <fmt/chrono.h>

#include <ctime>

#include "platform/dashboard/api/response.h"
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
  const auto seconds = std::chrono::floor<std::chrono::seconds>(time);
  const auto fraction = std::chrono::duration_cast<std::chrono::milliseconds>(time - seconds);
  const std::time_t whole = std::chrono::system_clock::to_time_t(seconds);
  std::tm calendar{};
  gmtime_r(&whole, &calendar);
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z", calendar, fraction.count());
}

}  // namespace skerry::platform::dashboard
