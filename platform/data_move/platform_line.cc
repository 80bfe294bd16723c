// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/platform_line.h"

#include <fmt/ranges.h>

#include <vector>

#include "skerry/base/internal/text.h"
#include "skerry/base/json.h"

namespace skerry::platform::data_move {
namespace {

std::string without_passwords(std::string_view url) {
  const std::size_t start = url.find("://") + 3;
  std::string shown(url.substr(0, start));
  url.remove_prefix(start);
  // As for libpq, a "?" before the "@" is part of the password.
  if (const std::size_t at = url.substr(0, url.find('/')).rfind('@'); at != std::string_view::npos) {
    std::string_view password = url.substr(0, at);
    shown += take_until(password, ':');
    if (!password.empty()) shown += ":${DATABASE_PASSWORD}";
    url.remove_prefix(at);
  }
  shown += take_until(url, '?');
  for (char separator = '?'; !url.empty(); separator = '&') {
    std::string_view value = take_until(url, '&');
    const std::string_view name = take_until(value, '=');
    shown += fmt::format("{}{}=", separator, name);
    shown += name.ends_with("password") ? fmt::format("${{DATABASE_{}}}", upper_case(name)) : std::string(value);
  }
  return shown;
}

}  // namespace

std::string platform_line(const Targets& targets) {
  std::vector<std::string> keys;
  if (!targets.database.empty()) keys.push_back("database: " + to_json(without_passwords(targets.database)));
  if (!targets.kafka.empty()) keys.push_back("kafka: " + to_json(targets.kafka));
  if (!targets.etcd.empty()) keys.push_back("etcd: " + to_json(targets.etcd));
  return fmt::format("platform: {{{}}}", fmt::join(keys, ", "));
}

}  // namespace skerry::platform::data_move
