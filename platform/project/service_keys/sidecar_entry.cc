// SPDX-License-Identifier: Apache-2.0
#include "platform/project/sidecar_entry.h"

#include <boost/json/value.hpp>
#include <fmt/format.h>

#include <algorithm>
#include <sstream>

#include "platform/project/name_pairs.h"
#include "platform/project/service_entry.h"
#include "platform/project/sidecar_settings.h"
#include "platform/project/triggers.h"
#include "platform/settings/fields.h"
#include "skerry/base/internal/quantity.h"
#include "skerry/config/yaml.h"

namespace skerry::platform {
namespace {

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

// Returns the list as text, with paths that work in any working directory.
std::string subscriptions_text(const SettingValue& value) {
  if (value.is_text()) {
    std::string text = value.text();
    // In this form, the sidecar finds files in its own working directory.
    if (!text.contains("descriptors") && !text.contains("${")) value.take(parse_subscriptions(text, "service"));
    return text;
  }
  read_subscriptions(value, "service");
  if (!value.is_list()) return {};
  boost::json::value list = value.json();
  for (boost::json::value& entry : list.get_array()) {
    boost::json::value* file = entry.is_object() ? entry.get_object().if_contains("descriptors") : nullptr;
    if (file == nullptr || !file->is_string() || file->get_string().empty()) continue;
    *file = boost::json::string((value.rules().folder / std::string_view(file->get_string())).string());
  }
  return json_text(list);
}

/// The options of `skerry sidecar` that a service has no key of its own for.
struct SidecarKeys {
  /// The value of each key, as its flag takes it.
  TextsByName flags;

  template <class T>
  void add(Fields& fields, const char* key, T value, std::string_view meaning, std::int64_t least = 0) {
    const SettingValue written = fields.custom(key, meaning);
    if (SettingShape* shape = fields.described()) describe_setting(*shape, value);
    if (!written.is_written()) return;
    std::string& text = flags[key];
    written.read(text);
    // $${NAME} leaves a reference for a pod to resolve.
    if (text.contains("${")) return;
    if constexpr (std::same_as<T, bool>) {
      if (text != "0" && text != "1") text = fmt::to_string(written.flag(value));
    } else if constexpr (std::integral<T>) {
      text = std::to_string(written.integer(least, std::numeric_limits<T>::max()).value_or(0));
    } else if (!parse_flag_duration(text)) {
      written.read(value);
      text = fmt::format("{}ms", value.count());
    }
  }

  void declare(Fields& fields) {
    const SidecarSettings usual;
    flags["subscribe"] =
        subscriptions_text(declare_subscriptions(fields, "subscribe",
                                                 "The events for the program; as a string, `TOPIC=PATH,...`. Callers "
                                                 "of the service cannot post to these paths."));
    add(fields, "api_port", usual.api_port, "The port of the loopback API; 0 picks a free one.");
    add(fields, "http_proxy", usual.http_proxy,
        "Whether the program gets `HTTP_PROXY`. gRPC libraries then need `no_grpc_proxy=127.0.0.1`.");
    add(fields, "start_timeout", usual.start_timeout, "How long the program may take to become healthy.");
    add(fields, "stop_timeout", usual.stop_timeout, "The time between SIGTERM and SIGKILL.");
    add(fields, "unhealthy_timeout", usual.unhealthy_timeout,
        "How long the program may be unhealthy; 0 is for ever. Unless set, it is at least the service's "
        "`unresponsive_timeout`.");
    add(fields, "request_timeout", usual.request_timeout,
        "How long the program may take to respond. 0 is no limit. A gRPC call uses its own deadline.");
    add(fields, "call_timeout", usual.call_timeout,
        "How long a called service may take to respond. 0 is no limit. A gRPC call uses its own deadline.");
    add(fields, "max_concurrent_requests", usual.max_concurrent_requests,
        "The most requests that wait for the program. Further ones get 503.", 1);
    add(fields, "max_concurrent_calls", usual.max_concurrent_calls,
        "The most calls that wait for one service. Further ones get 429.", 1);
    add(fields, "call_attempts", usual.call_attempts,
        "The attempts of a call that is safe to repeat. That is a GET, HEAD, OPTIONS, PUT or DELETE after a broken "
        "connection, 429, 502, 503 or 504, unless its body is chunked or above 64 KiB.",
        1);
    add(fields, "breaker_min_calls", usual.breaker_min_calls,
        "The calls in 10 seconds before a breaker can open; 0 turns breakers off. It opens when half of them have "
        "failed.");
    add(fields, "breaker_open_time", usual.breaker_open_time, "How long an open breaker rejects calls.");
    flags["auth_headers_from"] = read_comma_list(
        fields.custom<TextList>("auth_headers_from",
                                "The callers whose `x-skerry-auth-*` headers are passed on. Defaults to `gateway`. "
                                "Takes names, SPIFFE IDs or `*`, and needs `platform.mtls`."));
  }
};

}  // namespace

std::optional<std::vector<std::string>> declare_sidecar(Fields& fields) {
  const SettingValue value =
      fields.custom<std::optional<SidecarKeys>>("sidecar", "Runs the `command` behind a sidecar.");
  if (!value.is_set() || value.as_switch() == false) return std::nullopt;
  std::vector<std::string> options;
  if (value.as_switch() == true) return options;
  if (!value.is_mapping()) value.refuse("expected true, false or a mapping");
  SidecarKeys keys;
  read_setting(value, keys);
  for (std::string key : value.keys()) {
    const std::string& text = keys.flags[key];
    std::ranges::replace(key, '_', '-');
    options.push_back(fmt::format("--{}={}", key, text));
  }
  return options;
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

Result<std::vector<events::internal::Trigger>> parse_subscriptions(const std::string& text, const std::string& group) {
  Result<boost::json::value> list = parse_subscription_list(text);
  if (!list) return fail(std::move(list).error().annotate("--subscribe"));
  const SettingsDocument document(*list);
  std::vector<events::internal::Trigger> subscriptions = read_subscriptions(document.root("subscribe"), group);
  if (Result<> valid = document.check(); !valid) return fail(std::move(valid));
  return subscriptions;
}

std::vector<events::internal::Trigger> sidecar_subscriptions(const ServiceEntry& service) {
  const std::string& group = service.data_name.empty() ? service.name : service.data_name;
  return parse_subscriptions(sidecar_option(service, "--subscribe"), group)
      .value_or(std::vector<events::internal::Trigger>());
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
