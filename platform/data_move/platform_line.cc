// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/platform_line.h"

#include <fmt/ranges.h>

#include <vector>

#include "skerry/base/internal/text.h"
#include "skerry/base/internal/url.h"
#include "skerry/base/json.h"

namespace skerry::platform::data_move {
namespace {

std::string without_passwords(const Url& url) {
  std::string shown = fmt::format("{}://", url.scheme);
  if (url.login) shown += fmt::format("{}{}@", url.user, url.password.empty() ? "" : ":${DATABASE_PASSWORD}");
  std::string_view query = url.location;
  shown += take_until(query, '?');
  for (char separator = '?'; !query.empty(); separator = '&') {
    std::string_view value = take_until(query, '&');
    const std::string_view name = take_until(value, '=');
    shown += fmt::format("{}{}=", separator, name);
    shown += is_password_parameter(name) ? fmt::format("${{DATABASE_{}}}", upper_case(name)) : std::string(value);
  }
  return shown;
}

}  // namespace

std::string platform_line(const Targets& targets) {
  std::vector<std::string> keys;
  if (!targets.database.empty()) keys.push_back("database: " + to_json(without_passwords(Url(targets.database))));
  if (!targets.kafka.empty()) keys.push_back("kafka: " + to_json(targets.kafka));
  if (!targets.etcd.empty()) keys.push_back("etcd: " + to_json(targets.etcd));
  return fmt::format("platform: {{{}}}", fmt::join(keys, ", "));
}

}  // namespace skerry::platform::data_move
