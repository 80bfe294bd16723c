// SPDX-License-Identifier: Apache-2.0
//
// Reads the input as each thing that a registry or an operator can send. Whatever is accepted must be a valid instance.
#include <boost/json/value.hpp>

#include <cstdint>
#include <string_view>

#include "skerry/base/check.h"
#include "skerry/discovery/instance_traits.h"
#include "skerry/discovery/registries/consul_format.h"
#include "skerry/discovery/registries/dns_message.h"
#include "skerry/discovery/registries/endpoint_slices.h"
#include "skerry/discovery/registries/eureka_format.h"
#include "skerry/discovery/registries/file_registry.h"
#include "skerry/discovery/registries/nacos_format.h"
#include "skerry/discovery/registries/registry_url.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::discovery;
  const std::string text(reinterpret_cast<const char*>(data), size);
  (void)RegistryUrl::parse(text);
  (void)parse_traits({.metadata = text});
  (void)parse_traits({.check = text});
  (void)parse_dns_answer(7, text);
  (void)parse_consul_keys(text);
  (void)parse_consul_services(text);
  (void)parse_consul_instances(text, "public", "web");
  (void)parse_eureka_listing(text);
  EndpointSlices slices("public", "");
  (void)slices.add_page(text);
  (void)slices.apply_event(text);
  std::vector<Instance> instances = slices.instances("web");
  if (const auto document = skerry::parse_json_value(text)) {
    instances = parse_instance_file(*document, "public").value_or(instances);
    if (const auto service = skerry::nacos::service_in({"", *document})) (void)nacos_instances(*service, {}, {});
  }
  for (const Instance& instance : instances) SKERRY_CHECK(instance.validate().has_value(), "instances are valid");
  return 0;
}
