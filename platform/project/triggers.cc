// SPDX-License-Identifier: Apache-2.0
#include "platform/project/triggers.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <charconv>
#include <utility>

#include "platform/settings/setting_types.h"
#include "skerry/base/json.h"
#include "skerry/config/internal/small_file.h"

namespace skerry::platform {
namespace {

using events::internal::Trigger;

struct TriggerRetryTexts {
  std::string attempts, delay, max_delay, unavailable_timeout;
};
BOOST_DESCRIBE_STRUCT(TriggerRetryTexts, (), (attempts, delay, max_delay, unavailable_timeout))

struct TriggerTexts {
  std::string name, topic, service, path, url, mode, data, descriptors, reply, timeout, concurrency;
  std::map<std::string, boost::json::value> filter;
  std::map<std::string, std::string> headers;
  TriggerRetryTexts retry;
  static constexpr std::array<std::string_view, 1> kRequiredFields{"topic"};
};
BOOST_DESCRIBE_STRUCT(TriggerTexts, (),
                      (name, topic, filter, service, path, url, headers, mode, data, descriptors, reply, timeout,
                       concurrency, retry))

constexpr std::size_t kMaxDescriptorSetBytes = std::size_t{16} << 20;
constexpr std::uint32_t kMaxTriggerConcurrency = 1'000;
constexpr std::uint32_t kMaxTriggerAttempts = 1'000'000;
constexpr std::chrono::hours kMaxTriggerDuration{24 * 365};

/// Keeps the first error and carries on, so steps need no checks.
class TriggerReader {
 public:
  explicit TriggerReader(TriggerTexts texts) : texts_(std::move(texts)) {}

  /// An empty `group` means a trigger of the project file.
  Result<Trigger> read(const std::filesystem::path& folder, const std::string& group) && {
    trigger_.topic = texts_.topic;
    trigger_.reply = texts_.reply;
    trigger_.group = group.empty() ? "trigger-" + texts_.name : group;
    if (group.empty()) {
      read_name_and_target();
    } else {
      require(texts_.name.empty() && texts_.service.empty() && texts_.url.empty(), "path",
              "a subscription has only a path, without name, service or url");
    }
    read_url();
    read_filter();
    read_format(folder);
    read_limits();
    if (error_) return fail(*std::move(error_));
    if (Result<> checked = check(trigger_); !checked) return fail(std::move(checked));
    return std::move(trigger_);
  }

 private:
  void require(bool condition, std::string_view key, std::string_view problem) {
    if (!condition && !error_) error_ = invalid_field(key, problem);
  }

  static bool is_name(std::string_view text) {
    return text.size() <= 63 && text.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") == text.npos;
  }

  void read_name_and_target() {
    constexpr std::string_view kExpected = "expected 1 to 63 of the characters a-z, 0-9, - and _";
    require(!texts_.name.empty() && is_name(texts_.name), "name", kExpected);
    require(is_name(texts_.service), "service", kExpected);
    require(texts_.service.empty() != texts_.url.empty(), "service", "set exactly one of service and url");
    require(texts_.url.empty() || texts_.path.empty(), "path", "belongs to service; write it into the url");
    trigger_.service = texts_.service;
  }

  // Never quotes a URL or a header, which may hold a token.
  void read_url() {
    require(texts_.path.empty() || texts_.path.starts_with('/'), "path", "expected a path that begins with /");
    const Result<http::Uri> url = http::Uri::parse(texts_.url.empty() ? "http://service" + texts_.path : texts_.url);
    require(url.has_value(), texts_.url.empty() ? "path" : "url",
            "expected a percent-encoded path, or an http or https URL without user name and fragment");
    trigger_.url = url.value_or(http::Uri());
    for (const auto& [name, value] : texts_.headers) {
      require(trigger_.headers.add(name, value).has_value(), "headers", "a name or a value is invalid");
    }
  }

  void read_filter() {
    for (const auto& [name, value] : texts_.filter) {
      require(name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789") == name.npos, "filter." + name,
              "expected the name of an attribute, such as type or source");
      std::vector<std::string>& wanted = trigger_.filter[name];
      if (value.is_string()) {
        wanted.emplace_back(std::string_view(value.get_string()));
      } else {
        wanted = from_json<std::vector<std::string>>(value).value_or(wanted);
      }
      require(!wanted.empty(), "filter." + name, "expected a value or a list of values");
    }
  }

  void read_format(const std::filesystem::path& folder) {
    const std::string& mode = texts_.mode;
    require(mode.empty() || mode == "binary" || mode == "structured", "mode", "expected binary or structured");
    if (mode == "structured") trigger_.mode = events::ContentMode::kStructured;
    const std::string& data = texts_.data;
    require(data.empty() || data == "json" || data == "original", "data", "expected json or original");
    trigger_.protobuf_as_json = data != "original";
    if (texts_.descriptors.empty()) return;
    Result<std::string> bytes = config::internal::read_small_file(folder / texts_.descriptors, kMaxDescriptorSetBytes);
    if (!bytes) return require(false, "descriptors", bytes.error().message());
    trigger_.descriptors = *std::move(bytes);
  }

  void read_limits() {
    read_count("concurrency", texts_.concurrency, kMaxTriggerConcurrency, trigger_.concurrency);
    read_count("retry.attempts", texts_.retry.attempts, kMaxTriggerAttempts, trigger_.max_attempts);
    read_duration("timeout", texts_.timeout, trigger_.timeout);
    read_duration("retry.delay", texts_.retry.delay, trigger_.first_delay);
    trigger_.max_delay = std::max(trigger_.max_delay, trigger_.first_delay);
    read_duration("retry.max_delay", texts_.retry.max_delay, trigger_.max_delay);
    read_duration("retry.unavailable_timeout", texts_.retry.unavailable_timeout, trigger_.unavailable_timeout);
    require(trigger_.timeout.count() > 0, "timeout", "expected at least 1ms");
    require(trigger_.first_delay.count() > 0, "retry.delay", "expected at least 1ms");
    require(trigger_.max_delay >= trigger_.first_delay, "retry.max_delay", "expected at least retry.delay");
  }

  template <class T>
  void read_count(std::string_view key, std::string_view text, std::uint32_t max, T& out) {
    if (text.empty()) return;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
    require(error == std::errc() && end == text.data() + text.size() && out >= 1 && out <= max, key,
            fmt::format("expected 1 to {}", max));
  }

  void read_duration(std::string_view key, std::string_view text, std::chrono::milliseconds& out) {
    if (text.empty()) return;
    const Result<std::chrono::milliseconds> duration = parse_duration_setting(text);
    require(duration && *duration <= kMaxTriggerDuration, key, "expected a duration such as 500ms, 30s or 1h");
    out = duration.value_or(out);
  }

  const TriggerTexts texts_;
  Trigger trigger_;
  std::optional<Error> error_;
};

Result<std::vector<Trigger>> read_trigger_list(const boost::json::value& list, const std::filesystem::path& folder,
                                               const std::string& group) {
  const std::string_view key = group.empty() ? "triggers" : "subscribe";
  std::vector<Trigger> triggers;
  if (list.is_null()) return triggers;
  if (!list.is_array() || list.get_array().size() > kMaxTriggers) {
    return fail(invalid_field(key, fmt::format("expected a list of at most {} entries", kMaxTriggers)));
  }
  for (const boost::json::value& entry : list.get_array()) {
    const std::string place = fmt::format("{}[{}]", key, triggers.size());
    Result<TriggerTexts> texts = from_json<TriggerTexts>(entry, {.unknown_fields = UnknownFields::kReject});
    if (!texts) return fail(std::move(texts).error().annotate(place));
    Result<Trigger> trigger = TriggerReader(*std::move(texts)).read(folder, group);
    if (!trigger) return fail(std::move(trigger).error().annotate(place));
    const auto is_same = [&](const Trigger& other) {
      return other.group == trigger->group && (group.empty() || other.topic == trigger->topic);
    };
    if (std::ranges::any_of(triggers, is_same)) {
      return fail(invalid_field(place, group.empty() ? "duplicate name" : "duplicate topic; subscribe to it once"));
    }
    triggers.push_back(*std::move(trigger));
  }
  return triggers;
}

}  // namespace

Result<std::vector<Trigger>> read_triggers(const boost::json::value& list, const std::filesystem::path& folder) {
  return read_trigger_list(list, folder, "");
}

Result<std::vector<Trigger>> read_subscriptions(const boost::json::value& list, const std::filesystem::path& folder,
                                                const std::string& group) {
  return read_trigger_list(list, folder, group);
}

}  // namespace skerry::platform
