// SPDX-License-Identifier: Apache-2.0
#include "platform/project/service_keys/check_entry.h"

#include <boost/json/value.hpp>

#include "skerry/discovery/instance.h"

namespace skerry::platform {
namespace {

struct CheckKeys {
  discovery::HealthCheck check;

  void declare(Fields& fields) {
    const auto add_time = [&](std::string_view key, std::string_view other, std::uint32_t& count, const char* text) {
      count =
          static_cast<std::uint32_t>(fields.duration_or(key, other, std::chrono::milliseconds(count), text)->count());
    };
    fields.name("check");
    fields.required("kind", check.kind, "How an instance is checked.");
    fields.add("path", check.path, "The HTTP path, or the name of the gRPC service.");
    fields.add("port", check.port, "The port to check; 0 is the instance's own.");
    fields.add("tls", check.tls, "Whether the check uses TLS.");
    add_time("interval", "interval_ms", check.interval_ms, "The time between checks.");
    add_time("timeout", "timeout_ms", check.timeout_ms, "How long a check may take.");
    fields.add("failures", check.failures, "The failures in a row that make an instance unhealthy.");
    // validate() stops at the first mistake, so it gets one value at a time.
    const auto alone = [&](auto discovery::HealthCheck::* member) {
      discovery::HealthCheck usual;
      usual.kind = check.kind;
      usual.*member = check.*member;
      return usual.validate();
    };
    const Result<> interval = alone(&discovery::HealthCheck::interval_ms);
    if (!interval && fields.lookup("interval").is_set()) {
      fields.refuse("interval", "expected at least 100ms");
    } else {
      fields.check(interval);
    }
    fields.check(alone(&discovery::HealthCheck::timeout_ms));
    fields.check(alone(&discovery::HealthCheck::failures));
    fields.check(alone(&discovery::HealthCheck::path));
  }
};

}  // namespace

std::string declare_check(Fields& fields, std::string_view key, std::string_view text) {
  const SettingValue value = fields.custom<std::string, CheckKeys>(key, text);
  if (!value.is_mapping()) {
    std::string short_form;
    if (value.is_written()) value.read(short_form);
    return short_form;
  }
  CheckKeys keys;
  read_setting(value, keys);
  if (!value.is_sound()) return {};
  // The keys that are not written keep the defaults of the program that gets the text.
  const boost::json::object all = parse_json_value(to_json(keys.check)).value().as_object();
  boost::json::object written;
  for (std::string name : value.keys()) {
    if (!all.contains(name)) name += "_ms";
    written[name] = all.at(name);
  }
  return json_text(written);
}

}  // namespace skerry::platform
