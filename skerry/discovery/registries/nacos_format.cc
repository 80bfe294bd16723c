// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/nacos_format.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "skerry/base/encoding.h"
#include "skerry/discovery/internal/settings.h"

namespace skerry::discovery {
namespace {

constexpr const char* kOverflowKey = "skerry_overflow";
constexpr const char* kOwnWeightKey = "skerry_weight";
// For those two keys and their values.
constexpr std::size_t kReservedMetadataBytes = 64;
constexpr const char* kStartKey = "skerry_started_at";
// The process's start follows, so that the newest correction sorts last.
constexpr std::string_view kCorrectionKey = "skerry_since_";
constexpr double kMaxNacosWeight = 10'000;

// Takes the largest values first, and none that differs between the instances of one version.
TextMap take_overflow(TextMap& metadata) {
  std::size_t size = kReservedMetadataBytes;
  std::multimap<std::size_t, std::string, std::greater<>> movable;
  for (const auto& [key, value] : metadata) {
    size += key.size() + value.size();
    if (!key.starts_with("skerry_") || key == "skerry_packed" || key == "skerry_tags") {
      movable.emplace(key.size() + value.size(), key);
    }
  }
  TextMap overflow;
  for (const auto& [bytes, key] : movable) {
    if (size <= nacos::kMaxMetadataBytes) break;
    overflow.insert(metadata.extract(key));
    size -= bytes;
  }
  return overflow;
}

std::string text_at(const TextMap& texts, const std::string& key) {
  const auto found = texts.find(key);
  return found != texts.end() ? found->second : "";
}

double own_weight(const nacos::Host& host) {
  const std::string own = text_at(corrected_metadata(host), kOwnWeightKey);
  const double weight = own.empty() ? host.weight : parse_weight(own).value_or(1);
  return host.is_enabled && weight > 0 ? std::min(weight, kMaxNacosWeight) : 0;
}

double weight_scale(const std::vector<nacos::Host>& hosts) {
  int scale = 1;
  double largest = 1;
  for (const nacos::Host& host : hosts) {
    const double weight = own_weight(host);
    largest = std::max(largest, weight);
    while (scale < 100 && std::abs(weight * scale - std::round(weight * scale)) > 0.0001) scale *= 10;
  }
  return std::min<double>(scale, kMaxWeight / largest);
}

}  // namespace

nacos::DocumentName nacos_settings_name(const nacos::Settings& settings) {
  return {"skerry.discovery.json", settings.group};
}

Result<TextMap> parse_nacos_settings(const nacos::Document& document) {
  Result<TextMap> read = parse_json<TextMap>(document.exists() ? document.content : "{}");
  if (read) return read;
  return fail(Error::failed_precondition("skerry.discovery.json: {}; correct or delete that document in Nacos",
                                         read.error().message()));
}

Result<NacosEntry> nacos_entry(const Instance& instance, const nacos::Settings& settings, const TextMap& overrides) {
  if (Result<Instance> valid = parse_instance(instance_key(instance), to_json(instance)); !valid)
    return fail(valid.error());
  std::uint32_t weight = instance.weight;
  if (const auto set = overrides.find(setting_key(Setting::kWeight, name_of(instance)));
      set != overrides.end() && weight > 0) {
    weight = parse_weight(set->second).value_or(weight);
  }
  if (overrides.contains(setting_key(Setting::kDrain, name_of(instance)))) weight = 0;
  NacosEntry entry{.host = {.address = registered_address(instance),
                            .cluster = settings.cluster,
                            .weight = static_cast<double>(weight),
                            .metadata = flat_metadata(instance, {}, false)}};
  if (const TextMap overflow = take_overflow(entry.host.metadata); !overflow.empty()) {
    entry.overflow = to_json(overflow);
    entry.host.metadata[kOverflowKey] = nacos::md5_hex(entry.overflow);
  }
  if (weight != instance.weight) entry.host.metadata[kOwnWeightKey] = std::to_string(instance.weight);
  return entry;
}

std::optional<nacos::DocumentName> nacos_overflow_name(const nacos::Host& host, const nacos::Settings& settings) {
  const std::string sum = text_at(corrected_metadata(host), kOverflowKey);
  if (sum.size() != 32 || !hex_decode(sum)) return std::nullopt;
  return nacos::DocumentName{"skerry.metadata." + sum + ".json", settings.group};
}

bool has_pinned_metadata(const nacos::Host& listed, const nacos::Host& own) {
  return own.metadata.contains(kStartKey) && text_at(listed.metadata, kStartKey) != own.metadata.at(kStartKey);
}

void add_correction(nacos::Host& own, const TextMap& pinned) {
  if (pinned.empty()) return;
  const std::string name = std::string(kCorrectionKey) + text_at(own.metadata, kStartKey);
  std::size_t size = name.size();
  for (const auto& [key, value] : own.metadata) size += key.size() + value.size();
  // The most needed come first. An operator's own keys stay.
  std::vector<std::string> keys{"skerry_id", "skerry_admin_address", "version", "zone"};
  for (const auto& [key, value] : pinned) {
    const bool is_own = own.metadata.contains(key) || key.starts_with("skerry_");
    if (is_own && key != kStartKey && !key.starts_with(kCorrectionKey)) keys.push_back(key);
  }
  TextMap correction;
  for (const std::string& key : keys) {
    if (text_at(pinned, key) == text_at(own.metadata, key)) continue;
    correction[key] = text_at(own.metadata, key);
    if (size + to_json(correction).size() > nacos::kMaxMetadataBytes) correction.erase(key);
  }
  if (size + to_json(correction).size() <= nacos::kMaxMetadataBytes) own.metadata[name] = to_json(correction);
}

TextMap corrected_metadata(const nacos::Host& host) {
  TextMap flat = host.metadata;
  const auto is_correction = [](const auto& pair) { return pair.first.starts_with(kCorrectionKey); };
  const auto newest = std::find_if(host.metadata.rbegin(), host.metadata.rend(), is_correction);
  if (newest == host.metadata.rend()) return flat;
  std::erase_if(flat, is_correction);
  const std::string start = newest->first.substr(kCorrectionKey.size());
  if (start < text_at(flat, kStartKey)) return flat;
  flat[kStartKey] = start;
  for (const auto& [key, value] : parse_json<TextMap>(newest->second).value_or(TextMap())) {
    flat[key] = value;
    if (value.empty()) flat.erase(key);
  }
  return flat;
}

Instance nacos_instance(const std::string& service, const nacos::Host& host, const std::string& overflow,
                        double scale) {
  Instance instance{.id = listed_address(host.address), .service = service, .address = listed_address(host.address)};
  const double weight = own_weight(host) * scale;
  instance.weight = weight > 0 ? static_cast<std::uint32_t>(std::clamp<double>(std::round(weight), 1, kMaxWeight)) : 0;
  if (host.cluster != "DEFAULT") instance.zone = host.cluster;
  TextMap flat = corrected_metadata(host);
  flat.erase(kOwnWeightKey);
  if (!overflow.empty()) {
    flat.erase(kOverflowKey);
    flat.merge(parse_json<TextMap>(overflow).value_or(TextMap()));
  }
  read_flat_metadata(std::move(flat), instance);
  instance.status.persistent = !host.is_ephemeral;
  instance.status.healthy = host.is_healthy;
  if (!host.is_healthy) instance.status.health_reason = "Nacos lists it as unhealthy";
  return instance;
}

std::vector<Instance> nacos_instances(const nacos::ServiceHosts& service, const nacos::Settings& settings,
                                      const nacos::Documents& documents) {
  const double scale = weight_scale(service.hosts);
  std::vector<Instance> instances;
  for (const nacos::Host& host : service.hosts) {
    if (!settings.called_clusters.empty() && !settings.called_clusters.contains(host.cluster)) continue;
    const std::optional<nacos::DocumentName> name = nacos_overflow_name(host, settings);
    const bool has_overflow = name && documents.contains(*name);
    instances.push_back(nacos_instance(service.name, host, has_overflow ? documents.at(*name).content : "", scale));
  }
  return instances;
}

}  // namespace skerry::discovery
