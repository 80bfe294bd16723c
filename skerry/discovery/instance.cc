// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/instance.h"

#include <algorithm>
#include <chrono>

#include "skerry/base/clock.h"
#include "skerry/base/internal/rfc3339.h"
#include "skerry/net/address.h"

namespace skerry::discovery {

Result<> check_name(std::string_view what, std::string_view name) {
  const bool plain = std::none_of(name.begin(), name.end(),
                                  [](char c) { return c == '/' || static_cast<unsigned char>(c) < 0x20 || c == 0x7f; });
  if (!name.empty() && name.size() <= kMaxNameBytes && plain) return {};
  return fail(invalid_field(what, fmt::format("expected 1 to {} characters without a slash", kMaxNameBytes)));
}

Result<> HealthCheck::validate() const {
  constexpr std::uint32_t kMinIntervalMs = 100;
  if (interval_ms < kMinIntervalMs) {
    return fail(invalid_field("interval_ms", fmt::format("expected at least {}", kMinIntervalMs)));
  }
  if (timeout_ms == 0) return fail(invalid_field("timeout_ms", "expected at least 1"));
  if (failures == 0) return fail(invalid_field("failures", "expected at least 1"));
  if (kind == CheckKind::kHttp && !path.empty() && !path.starts_with('/')) {
    return fail(invalid_field("path", "expected a path that starts with a slash"));
  }
  return {};
}

Result<> Instance::validate() const {
  Result<> checked = check_name("id", id);
  if (checked) checked = check_name("service", service);
  if (checked) checked = check_name("namespace", namespace_);
  if (!checked) return checked;
  if (const auto parsed = net::HostPort::parse(address); !parsed) {
    return fail(invalid_field("address", parsed.error().message()));
  }
  if (weight > kMaxWeight) return fail(invalid_field("weight", fmt::format("expected at most {}", kMaxWeight)));
  return check ? check->validate() : Result<>();
}

std::string instance_key(const Instance& instance) {
  return service_prefix(instance.service, instance.namespace_) + instance.id;
}

std::string service_prefix(std::string_view service, std::string_view namespace_name) {
  return fmt::format("{}{}/{}/", kServicesRoot, namespace_name, service);
}

std::string namespace_prefix(std::string_view namespace_name) {
  return fmt::format("{}{}/", kServicesRoot, namespace_name);
}

Result<InstanceName> parse_instance_key(std::string_view key) {
  const auto refuse = [&] { return fail(Error::invalid_argument("invalid instance key: {}", key)); };
  if (!key.starts_with(kServicesRoot)) return refuse();
  const std::string_view rest = key.substr(kServicesRoot.size());
  const std::size_t first = rest.find('/');
  const std::size_t second = first == std::string_view::npos ? first : rest.find('/', first + 1);
  if (second == std::string_view::npos) return refuse();
  InstanceName name{.namespace_ = std::string(rest.substr(0, first)),
                    .service = std::string(rest.substr(first + 1, second - first - 1)),
                    .id = std::string(rest.substr(second + 1))};
  if (!check_name("namespace", name.namespace_) || !check_name("service", name.service) || !check_name("id", name.id)) {
    return refuse();
  }
  return name;
}

Result<Instance> parse_instance(std::string_view key, std::string_view json) {
  Result<InstanceName> name = parse_instance_key(key);
  if (!name) return fail(std::move(name));
  Result<Instance> instance = parse_json<Instance>(json, {.bytes_max = kMaxInstanceBytes});
  if (!instance) return fail(std::move(instance).error().annotate(key));
  if (*name != InstanceName{instance->namespace_, instance->service, instance->id}) {
    return fail(
        Error::invalid_argument("{}: the value describes a different instance, {}", key, instance_key(*instance)));
  }
  return instance;
}

std::string utc_now() { return format_rfc3339<std::chrono::milliseconds>(system_now()); }

}  // namespace skerry::discovery

namespace skerry {

template <>
std::string to_json(const discovery::Instance& source) {
  JsonWriter out(BrokenUtf8::kKeep);
  internal::write_json(source, out);
  std::string text = std::move(out).text();
  constexpr std::string_view kDefaults = R"(,"zone":"","tags":[]})";
  if (text.ends_with(kDefaults)) text.replace(text.size() - kDefaults.size(), kDefaults.size(), "}");
  return text;
}

}  // namespace skerry
