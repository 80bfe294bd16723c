// SPDX-License-Identifier: Apache-2.0
#include "platform/project/triggers.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "platform/gateway/delivery_path.h"
#include "platform/project/service_entry.h"
#include "platform/settings/fields.h"
#include "platform/settings/objection.h"
#include "skerry/base/internal/read_file.h"
#include "skerry/config/internal/references.h"

namespace skerry::platform {
namespace {

using events::internal::Trigger;

constexpr std::size_t kMaxDescriptorSetBytes = std::size_t{16} << 20;
constexpr std::uint32_t kMaxTriggerConcurrency = 1'000;
constexpr std::uint32_t kMaxTriggerAttempts = 1'000'000;
constexpr std::chrono::hours kMaxTriggerDuration{24 * 365};

enum class TriggerMode : std::uint8_t { kBinary, kStructured };
BOOST_DESCRIBE_ENUM(TriggerMode, kBinary, kStructured)
enum class TriggerData : std::uint8_t { kJson, kOriginal };
BOOST_DESCRIBE_ENUM(TriggerData, kJson, kOriginal)
enum class TriggerReplay : std::uint8_t { kSkip, kDeliver, kDeliverAndReply };
BOOST_DESCRIBE_ENUM(TriggerReplay, kSkip, kDeliver, kDeliverAndReply)

void add_trigger_duration(Fields& fields, std::string_view key, std::chrono::milliseconds& value,
                          std::string_view text) {
  if (fields.add(key, value, text) && value > kMaxTriggerDuration) fields.refuse(key, "expected at most 1y");
}

struct TriggerRetryKeys {
  Trigger* trigger;

  void declare(Fields& fields) const {
    fields.skip_empty_texts();
    fields.add("attempts", trigger->max_attempts,
               "The attempts before an event becomes a dead letter. 404, 408, 409, 429, 5xx, a timeout and a broken "
               "connection are retried; any other failure ends the attempts at once. A restart resets the count.");
    if (trigger->max_attempts < 1 || trigger->max_attempts > kMaxTriggerAttempts) {
      fields.refuse("attempts", fmt::format("expected 1 to {}", kMaxTriggerAttempts));
    }
    add_trigger_duration(
        fields, "delay", trigger->first_delay,
        "The wait before the second attempt. It doubles each time. A longer `Retry-After` wins, up to an hour.");
    if (trigger->first_delay.count() == 0) fields.refuse("delay", "expected at least 1ms");
    trigger->max_delay = std::max(trigger->max_delay, trigger->first_delay);
    add_trigger_duration(fields, "max_delay", trigger->max_delay, "The longest wait between two attempts.");
    if (trigger->max_delay < trigger->first_delay) fields.refuse("max_delay", "expected at least retry.delay");
    add_trigger_duration(fields, "unavailable_timeout", trigger->unavailable_timeout,
                         "How long an event waits for an endpoint that is unavailable. That uses up no attempts.");
    fields.add("unavailable_statuses", trigger->unavailable_statuses,
               "The statuses, such as 503, that mean that the endpoint is unavailable.");
    if (std::ranges::any_of(trigger->unavailable_statuses, [](auto status) { return status < 400 || status > 599; })) {
      fields.refuse("unavailable_statuses", "expected statuses from 400 to 599");
    }
  }
};

struct TriggerKeys {
  /// Only a subscription starts with a group.
  Trigger trigger;

  void declare(Fields& fields) {
    fields.name("trigger");
    fields.required("topic", trigger.topic,
                    "The topic whose events are delivered. A new trigger starts with the oldest event, in the consumer "
                    "group `trigger-NAME`.");
    fields.add("filter", trigger.filter,
               "The attributes that an event must have. A final `*` matches any rest. A record's key is "
               "`partitionkey`, and a record that is no CloudEvent has the type `skerry.kafka.record`.");
    for (const auto& [name, values] : trigger.filter) {
      if (name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789") != std::string::npos) {
        fields.refuse("filter." + name, "expected the name of an attribute, such as type or source");
      }
      if (values.empty()) fields.refuse("filter." + name, "expected a value or a list of values");
    }
    declare_target(fields);
    TriggerRetryKeys retry{&trigger};
    fields.add("retry", retry, "How failed deliveries are repeated.");
    fields.skip_empty_texts();
    declare_format(fields);
    fields.add("reply", trigger.reply,
               "The topic for the events that the endpoint responds with. A response of 202 has none. A chain of "
               "replies ends after 255.");
    TriggerReplay replay = TriggerReplay::kSkip;
    fields.add(
        "on_replay", replay,
        "Whether a replay delivers past events again, and publishes their replies. With `skip`, a replay is refused.");
    trigger.delivers_replays = replay != TriggerReplay::kSkip;
    trigger.replies_to_replays = replay == TriggerReplay::kDeliverAndReply;
    add_trigger_duration(fields, "timeout", trigger.timeout, "How long one delivery may take.");
    if (trigger.timeout.count() == 0) fields.refuse("timeout", "expected at least 1ms");
    fields.add("concurrency", trigger.concurrency,
               "The most deliveries at once. Events with the same key are delivered one by one.");
    if (trigger.concurrency < 1 || trigger.concurrency > kMaxTriggerConcurrency) {
      fields.refuse("concurrency", fmt::format("expected 1 to {}", kMaxTriggerConcurrency));
    }
  }

  // Never quotes a URL or a header, which may hold a token.
  void declare_target(Fields& fields) {
    std::string name;
    std::string path;
    std::string url;
    std::map<std::string, std::string> headers;
    fields.add("name", name, "A trigger's unique name. A subscription has no `name`, `service` or `url`.");
    fields.add("service", trigger.service, "The service that gets the events.");
    fields.add("path", path,
               "The path at that service. Defaults to `/`. The gateway lets clients "
               "post there only by a route that names this path.");
    fields.add("url", url, "Instead of `service` and `path`: any HTTP endpoint.");
    fields.add("headers", headers, "Further headers of each request.");
    if (trigger.group.empty()) {
      trigger.group = "trigger-" + name;
      fields.check(check_service_name("name", name));
      if (!trigger.service.empty()) fields.check(check_service_name("service", trigger.service));
      if (trigger.service.empty() == url.empty()) fields.refuse("service", "set exactly one of service and url");
      if (!url.empty() && !path.empty()) fields.refuse("path", "belongs to service; write it into the url");
    } else if (!name.empty() || !trigger.service.empty() || !url.empty()) {
      fields.refuse("path", "a subscription has only a path, without name, service or url");
    }
    if (!path.empty() && !path.starts_with('/')) fields.refuse("path", "expected a path that begins with /");
    if (Result<http::Uri> parsed = http::Uri::parse(url.empty() ? "http://service" + path : url)) {
      trigger.url = *std::move(parsed);
    } else {
      fields.refuse(url.empty() ? "path" : "url",
                    "expected a percent-encoded path, or an http or https URL without user name and fragment");
    }
    for (const auto& [header, value] : headers) {
      if (!trigger.headers.add(header, value)) fields.refuse("headers", "a name or a value is invalid");
    }
  }

  void declare_format(Fields& fields) {
    TriggerMode mode = TriggerMode::kBinary;
    fields.add("mode", mode, "Whether the event's attributes are sent as headers, or with the data in a JSON body.");
    if (mode == TriggerMode::kStructured) trigger.mode = events::ContentMode::kStructured;
    TriggerData data = TriggerData::kJson;
    fields.add("data", data,
               "Whether protobuf data is converted to JSON. Without `descriptors`, the type comes by gRPC reflection "
               "from the service that published the event, and events wait while that is down.");
    trigger.protobuf_as_json = data == TriggerData::kJson;
    std::string file;
    if (!fields.add("descriptors", file,
                    "A file with the descriptor set of the protobuf types. `protoc --include_imports "
                    "--descriptor_set_out=FILE` writes it."))
      return;
    Result<std::string> bytes = read_file(fields.rules().folder / file, kMaxDescriptorSetBytes);
    trigger.descriptors = fields.lookup("descriptors").take(std::move(bytes)).value_or("");
  }
};

http::Uri known_part_of_url(std::string_view written, const std::filesystem::path& folder) {
  const auto parse_before = [&](char separator) {
    const std::string part = written_url_before(written, separator);
    return http::Uri::parse(config::internal::expand_references(part, folder).value_or(""));
  };
  if (Result<http::Uri> whole = parse_before('?')) return *std::move(whole);
  http::Uri origin = parse_before('/').value_or(http::Uri());
  origin.path.clear();
  return origin;
}

}  // namespace

SettingValue declare_triggers(Fields& fields, std::string_view key, std::string_view text) {
  SettingValue list = fields.custom<std::vector<TriggerKeys>>(key, text);
  if (SettingShape* shape = fields.described()) shape->is_switch = false;
  return list;
}

SettingValue declare_subscriptions(Fields& fields, std::string_view key, std::string_view text) {
  SettingValue list = fields.custom<std::string, std::vector<TriggerKeys>>(key, text);
  if (SettingShape* shape = fields.described()) shape->parts.back().is_switch = false;
  return list;
}

std::vector<Trigger> read_triggers(const SettingValue& list) { return read_subscriptions(list, ""); }

std::string written_url_before(std::string_view url, char separator) {
  std::size_t end = 0;
  while (end < url.size() && url[end] != separator) {
    const std::string_view rest = url.substr(end);
    if (rest.starts_with("${")) {
      end += std::min(rest.find('}'), rest.size());
    } else {
      end += rest.starts_with("://") ? 3 : 1;
    }
  }
  return std::string(url.substr(0, end));
}

std::vector<Trigger> read_trigger_targets(const SettingValue& list) {
  std::vector<Trigger> targets;
  for (const SettingValue& entry : entries_of(list)) {
    Trigger target;
    target.service = member_of(entry, "service").text();
    const auto written = [&entry](const char* key) { return member_of(entry, key).with(References::kVerbatim).text(); };
    const std::string url = target.service.empty() ? written("url") : "http://service" + written("path");
    target.url = known_part_of_url(url, list.rules().folder);
    targets.push_back(std::move(target));
  }
  return targets;
}

std::multimap<std::string, std::string> delivery_paths_of(const std::vector<Trigger>& triggers) {
  std::multimap<std::string, std::string> paths;
  for (const Trigger& trigger : triggers) {
    const bool has_origin = trigger.service.empty() && !trigger.url.host.empty();
    paths.emplace(has_origin ? gateway::delivery_origin(trigger.url) : trigger.service, trigger.url.path);
  }
  return paths;
}

std::vector<Trigger> read_subscriptions(const SettingValue& list, const std::string& group) {
  const std::vector<SettingValue> entries = list.with(&ReadingRules::needs_values, true).elements();
  if (entries.size() > kMaxTriggers) {
    list.refuse(fmt::format("expected a list of at most {} entries", kMaxTriggers));
    return {};
  }
  std::vector<Trigger> triggers;
  for (const SettingValue& entry : entries) {
    TriggerKeys keys{{.topic = {}, .group = group}};
    read_setting(entry, keys);
    if (!entry.is_sound()) continue;
    if (const Result<> valid = check(keys.trigger); !valid) entry.refuse(valid.error().message());
    const auto is_same = [&](const Trigger& other) {
      return other.group == keys.trigger.group && (group.empty() || other.topic == keys.trigger.topic);
    };
    if (std::ranges::any_of(triggers, is_same)) {
      entry.refuse(group.empty() ? "duplicate name" : "duplicate topic; subscribe to it once");
    }
    triggers.push_back(std::move(keys.trigger));
  }
  return triggers;
}

}  // namespace skerry::platform
