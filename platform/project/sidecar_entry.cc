// SPDX-License-Identifier: Apache-2.0
#include "platform/project/sidecar_entry.h"

#include <boost/json/value.hpp>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <sstream>

#include "platform/project/project_file.h"
#include "platform/project/triggers.h"
#include "skerry/config/yaml.h"

namespace skerry::platform {
namespace {

// The options of sidecar/sidecar_settings.cc that a service has no key of its own for.
constexpr std::array<std::string_view, 14> kSidecarKeys{
    "subscribe",         "api_port",          "http_proxy",        "start_timeout",           "stop_timeout",
    "unhealthy_timeout", "request_timeout",   "call_timeout",      "max_concurrent_requests", "max_concurrent_calls",
    "call_attempts",     "breaker_min_calls", "breaker_open_time", "auth_headers_from"};

// Returns the list as text, with paths that work in any working directory.
Result<std::string> subscriptions_text(boost::json::value list, const std::filesystem::path& folder) {
  if (auto valid = read_subscriptions(list, folder, "service"); !valid) return fail(std::move(valid));
  if (list.is_null()) return std::string();
  for (boost::json::value& entry : list.get_array()) {
    boost::json::value* file = entry.get_object().if_contains("descriptors");
    if (file == nullptr || file->get_string().empty()) continue;
    *file = boost::json::string((folder / std::string_view(file->get_string())).string());
  }
  return json_text(list);
}

}  // namespace

Result<boost::json::value> read_sidecar_options(const boost::json::value& setting,
                                                const std::filesystem::path& folder) {
  const std::string_view text = setting.is_string() ? std::string_view(setting.get_string()) : std::string_view();
  if (setting.is_null() || text == "false") return boost::json::value();
  boost::json::array options;
  if (text == "true") return boost::json::value(std::move(options));
  if (!setting.is_object()) return fail(invalid_field("sidecar", "expected true, false or a mapping"));
  for (const auto& member : setting.get_object()) {
    std::string key(std::string_view(member.key()));
    if (std::ranges::find(kSidecarKeys, key) == kSidecarKeys.end()) {
      return fail(invalid_field("sidecar." + key,
                                fmt::format("unknown field; the keys here are {}", fmt::join(kSidecarKeys, ", "))));
    }
    const Result<std::string> value = key == "subscribe" && !member.value().is_string()
                                          ? subscriptions_text(member.value(), folder)
                                          : from_json<std::string>(member.value());
    if (!value) return fail(invalid_field("sidecar." + key, value.error().message()));
    std::ranges::replace(key, '_', '-');
    options.emplace_back(boost::json::string(fmt::format("--{}={}", key, *value)));
  }
  return boost::json::value(std::move(options));
}

std::vector<std::string> sidecar_arguments(const ServiceEntry& service) {
  std::vector<std::string> arguments{"sidecar", "--service", service.name};
  if (service.port != 0) arguments.push_back(fmt::format("--port={}", service.port));
  if (!service.health_check.empty()) arguments.push_back("--health-check=" + service.health_check);
  arguments.insert(arguments.end(), service.sidecar->begin(), service.sidecar->end());
  arguments.emplace_back("--");
  arguments.insert(arguments.end(), service.command.begin(), service.command.end());
  return arguments;
}

std::string sidecar_option(const ServiceEntry& service, std::string_view option) {
  if (!service.sidecar) return {};
  const std::string prefix = fmt::format("{}=", option);
  for (const std::string& word : *service.sidecar) {
    if (word.starts_with(prefix)) return word.substr(prefix.size());
  }
  return {};
}

Result<boost::json::value> parse_subscription_list(const std::string& text) {
  if (text.starts_with('[')) return config::parse_yaml_as_strings(text);
  boost::json::array list;
  std::istringstream entries(text);
  for (std::string entry; std::getline(entries >> std::ws, entry, ',');) {
    const std::size_t equals = std::min(entry.find('='), entry.size());
    boost::json::object subscription;
    subscription["topic"] = entry.substr(0, equals);
    subscription["path"] = entry.substr(std::min(equals + 1, entry.size()));
    list.push_back(std::move(subscription));
  }
  return boost::json::value(std::move(list));
}

std::vector<events::internal::Trigger> sidecar_subscriptions(const ServiceEntry& service) {
  const Result<boost::json::value> list = parse_subscription_list(sidecar_option(service, "--subscribe"));
  if (!list) return {};
  return read_subscriptions(*list, {}, service.name).value_or(std::vector<events::internal::Trigger>());
}

void wake_for_subscriptions(ServiceEntry& service) {
  if (!service.scale || service.scale->min > 0) return;
  std::optional<LagEntry>& lag = service.scale->lag;
  for (const events::internal::Trigger& subscription : sidecar_subscriptions(service)) {
    if (!lag) lag = LagEntry{.topics = {}, .group = subscription.group};
    const bool is_missing = std::ranges::count(lag->topics, subscription.topic) == 0;
    if (is_missing && lag->group == subscription.group) lag->topics.push_back(subscription.topic);
  }
}

}  // namespace skerry::platform
