// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/eureka_format.h"

#include <algorithm>
#include <utility>

#include "skerry/base/internal/loose_json.h"
#include "skerry/base/internal/text.h"
#include "skerry/discovery/internal/settings.h"
#include "skerry/http/uri.h"
#include "skerry/nacos/internal/documents.h"
#include "skerry/net/address.h"

namespace skerry::discovery {
namespace {

using skerry::internal::LooseJson;

// Eureka computes a lease in milliseconds, in 32 bits.
constexpr std::chrono::seconds kLongestEurekaLease = std::chrono::days(24);

// Eureka keeps status overrides by id alone, so ids must differ between services.
std::string eureka_id(const InstanceName& name) {
  return (name.namespace_ == kDefaultNamespace ? "" : name.namespace_ + ":") + name.service + ":" + name.id;
}

EurekaEntry read_eureka_entry(LooseJson json) {
  const std::string host = json[json["hostName"].text().empty() ? "ipAddr" : "hostName"].text();
  const LooseJson cloud = json["dataCenterInfo"]["metadata"];
  std::string id = json["instanceId"].text();
  if (id.empty()) id = cloud["instance-id"].text();
  if (id.empty()) id = host;
  EurekaEntry entry{.path = eureka_path(json["app"].text()) + "/" + http::percent_encode(id),
                    .status = json["status"].text(),
                    .renewed_at = json["leaseInfo"]["lastRenewalTimestamp"].text(),
                    .changed_ms = json["lastDirtyTimestamp"].number<std::int64_t>(0),
                    .is_deleted = json["actionType"].text() == "DELETED"};
  Instance& instance = entry.instance;
  std::ranges::replace(id, '/', '_');
  instance.id = std::move(id);
  TextMap flat = json["metadata"].texts();
  flat.erase("@class");
  const bool is_secure = json["securePort"]["@enabled"].text() == "true";
  if (is_secure) flat["secure"] = "true";
  instance.address = listed_address({host, json[is_secure ? "securePort" : "port"]["$"].number<std::uint16_t>(0)});
  instance.service = take_text(flat, "skerry_service", lower_case(json["app"].text()));
  instance.zone = cloud["availability-zone"].text();
  instance.weight = std::min(parse_number<std::uint32_t>(take_text(flat, "weight")).value_or(1), kMaxWeight);
  instance.status.persistent = take_text(flat, "skerry_persistent") == "true";
  read_flat_metadata(std::move(flat), instance);
  instance.status.drained = entry.status == kOutOfService || json["overriddenStatus"].text() == kOutOfService ||
                            json["overriddenstatus"].text() == kOutOfService;
  if (entry.status != "UP" && entry.status != kOutOfService) {
    // Unlike a failed check, this holds even if no other instance is left.
    instance.weight = 0;
    instance.status.healthy = false;
    instance.status.health_reason = as_reason("Eureka lists it as " + entry.status);
  }
  return entry;
}

Result<boost::json::value> parse_eureka_answer(std::string_view text, std::string_view root) {
  Result<boost::json::value> json = parse_json_value(text, {.bytes_max = kMaxEurekaReplyBytes});
  if (json && LooseJson(*json)[root].value().is_object()) return std::move(json->get_object()[root]);
  return fail(Error::unavailable("unexpected answer from Eureka: {}; check the path in the URL",
                                 json ? fmt::format("no \"{}\"", root) : json.error().message())
                  .as_server_fault());
}

}  // namespace

Instance eureka_setting(const std::string& key, const std::string& value) {
  return {.id = nacos::md5_hex(key),
          .service = kEurekaSettingsService,
          .address = "skerry.invalid:1",
          .metadata = {{"key", key}, {"value", value}},
          .status = {.persistent = true, .drained = true}};
}

std::string eureka_path(const std::string& service) { return "/apps/" + http::percent_encode(upper_case(service)); }

std::string eureka_path(const InstanceName& name) {
  return eureka_path(name.service) + "/" + http::percent_encode(eureka_id(name));
}

Result<std::string> eureka_registration(const Instance& instance, std::chrono::milliseconds renew_interval,
                                        std::int64_t changed_ms) {
  if (Result<Instance> valid = parse_instance(instance_key(instance), to_json(instance)); !valid)
    return fail(valid.error());
  using boost::json::object;
  const net::HostPort address = registered_address(instance);
  const TextMap own{{"skerry_service", instance.service == lower_case(instance.service) ? "" : instance.service},
                    {"skerry_persistent", instance.status.persistent ? "true" : ""},
                    {"weight", std::to_string(instance.weight)}};
  const bool is_secure = instance.metadata.contains("secure") && instance.metadata.at("secure") == "true";
  const std::string url = (is_secure ? "https://" : "http://") + instance.address;
  const auto interval = std::chrono::ceil<std::chrono::seconds>(renew_interval);
  const std::chrono::seconds lease = instance.status.persistent ? kLongestEurekaLease : 3 * interval;
  const char* const status = instance.status.drained ? kOutOfService : "UP";
  object body;
  body["instance"] =
      object{{"instanceId", eureka_id(name_of(instance))},
             {"app", upper_case(instance.service)},
             {"vipAddress", instance.service},
             {"secureVipAddress", instance.service},
             {"hostName", address.host},
             {"ipAddr", address.host},
             {"port", object{{"$", address.port}, {"@enabled", is_secure ? "false" : "true"}}},
             {"securePort", object{{"$", address.port}, {"@enabled", is_secure ? "true" : "false"}}},
             {"status", instance.weight == 0 ? "DOWN" : status},
             {"overriddenStatus", instance.status.drained ? kOutOfService : "UNKNOWN"},
             {"homePageUrl", url + "/"},
             {"statusPageUrl", url + "/ready"},
             {"healthCheckUrl", url + "/health"},
             {"dataCenterInfo",
              object{{"@class", "com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo"}, {"name", "MyOwn"}}},
             {"leaseInfo", object{{"renewalIntervalInSecs", interval.count()}, {"durationInSecs", lease.count()}}},
             {"lastDirtyTimestamp", std::to_string(changed_ms)},
             {"metadata", skerry::internal::json_object_of(flat_metadata(instance, own, true))}};
  return json_text(body);
}

Result<EurekaEntry> parse_eureka_entry(std::string_view json) {
  const Result<boost::json::value> root = parse_eureka_answer(json, "instance");
  if (!root) return fail(root.error());
  return read_eureka_entry(LooseJson(*root));
}

Result<EurekaListing> parse_eureka_listing(std::string_view json) {
  const Result<boost::json::value> root = parse_eureka_answer(json, "applications");
  if (!root) return fail(root.error());
  EurekaListing listing{.checksum = LooseJson(*root)["apps__hashcode"].text()};
  for (const boost::json::value& application : LooseJson(*root)["application"].items()) {
    for (const boost::json::value& one : LooseJson(application)["instance"].items()) {
      listing.entries.push_back(read_eureka_entry(LooseJson(one)));
    }
  }
  return listing;
}

std::string eureka_checksum(const std::map<std::string, EurekaEntry>& entries) {
  std::map<std::string, int> counts;
  for (const auto& [path, entry] : entries) ++counts[entry.status];
  std::string checksum;
  for (const auto& [status, count] : counts) checksum += fmt::format("{}_{}_", status, count);
  return checksum;
}

}  // namespace skerry::discovery
