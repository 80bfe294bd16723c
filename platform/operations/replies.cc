// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/replies.h"

#include <utility>

#include "skerry/base/utf8.h"
#include "skerry/http/uri.h"

namespace skerry::platform {

http::Response json_reply(const boost::json::value& content) { return json_text_reply(json_text(content)); }

http::Response json_text_reply(std::string json) {
  // Names and ids from a broker can be any bytes.
  if (!is_utf8(json)) append_valid_utf8(json, std::exchange(json, {}));
  http::Response response = http::json(std::move(json));
  response.headers.add_validated("cache-control", "no-store");
  return response;
}

std::string page_link(const std::vector<std::string>& segments) {
  std::string link = "#";
  for (const std::string& segment : segments) link += "/" + http::percent_encode(segment);
  return link;
}

std::string counted(std::int64_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

Task<std::vector<discovery::Instance>> registered_instances(dashboard::ReadRegistry read_registry) {
  const std::vector<dashboard::RegistryEntry> entries = co_await read_registry();
  std::vector<discovery::Instance> instances;
  for (const dashboard::RegistryEntry& entry : entries) {
    if (auto instance = discovery::parse_instance(entry.key, entry.value)) instances.push_back(*std::move(instance));
  }
  co_return instances;
}

}  // namespace skerry::platform
