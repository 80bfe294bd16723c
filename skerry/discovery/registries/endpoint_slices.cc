// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/endpoint_slices.h"

#include <limits>
#include <optional>

#include "skerry/discovery/internal/slots.h"
#include "skerry/net/address.h"

namespace skerry::discovery {
namespace {

// The members have the names of the Kubernetes API.
struct ObjectMeta {
  std::string name, resourceVersion, continue_;
  std::map<std::string, std::string> labels;
};
BOOST_DESCRIBE_STRUCT(ObjectMeta, (), (name, resourceVersion, continue_, labels))

struct SliceConditions {
  std::optional<bool> ready, terminating;
};
BOOST_DESCRIBE_STRUCT(SliceConditions, (), (ready, terminating))

struct SliceEndpoint {
  std::vector<std::string> addresses;
  SliceConditions conditions;
  ObjectMeta targetRef;
  std::string nodeName, zone;
};
BOOST_DESCRIBE_STRUCT(SliceEndpoint, (), (addresses, conditions, targetRef, nodeName, zone))

struct SlicePort {
  std::string name, protocol = "TCP";
  std::optional<std::uint16_t> port;
};
BOOST_DESCRIBE_STRUCT(SlicePort, (), (name, protocol, port))

// A slice, or the Status object of an error event.
struct SliceObject {
  ObjectMeta metadata;
  std::optional<std::vector<SliceEndpoint>> endpoints;
  std::optional<std::vector<SlicePort>> ports;
  std::string message;
};
BOOST_DESCRIBE_STRUCT(SliceObject, (), (metadata, endpoints, ports, message))

struct SliceList {
  ObjectMeta metadata;
  std::optional<std::vector<SliceObject>> items;
  static constexpr std::array<std::string_view, 1> kRequiredFields{"metadata"};
};
BOOST_DESCRIBE_STRUCT(SliceList, (), (metadata, items))

struct SliceEvent {
  std::string type;
  SliceObject object;
  static constexpr std::array<std::string_view, 2> kRequiredFields{"type", "object"};
};
BOOST_DESCRIBE_STRUCT(SliceEvent, (), (type, object))

std::string label_of(const SliceObject& slice, const std::string& name) {
  const auto at = slice.metadata.labels.find(name);
  return at == slice.metadata.labels.end() ? std::string() : at->second;
}

std::string service_of(const SliceObject& slice) { return label_of(slice, "kubernetes.io/service-name"); }

std::optional<std::uint16_t> port_named(const SliceObject& slice, std::optional<std::string_view> name) {
  if (!slice.ports) return std::nullopt;
  for (const SlicePort& port : *slice.ports) {
    if (port.protocol == "TCP" && port.port && (!name || port.name == *name)) return port.port;
  }
  return std::nullopt;
}

std::vector<Instance> instances_in(const SliceObject& slice, const std::string& namespace_name,
                                   const std::string& port_name) {
  std::optional<std::uint16_t> port = port_named(slice, port_name.empty() ? "http" : std::string_view(port_name));
  if (!port && port_name.empty()) port = port_named(slice, "grpc");
  if (!port && (port_name.empty() || (slice.ports && slice.ports->size() == 1))) port = port_named(slice, std::nullopt);
  std::vector<Instance> instances;
  if (!port || !slice.endpoints) return instances;
  if (label_of(slice, "app.kubernetes.io/component") == "skerry-platform") return instances;
  for (const SliceEndpoint& endpoint : *slice.endpoints) {
    // The addresses of an endpoint are interchangeable.
    if (endpoint.addresses.empty()) continue;
    Instance instance{.id = endpoint.targetRef.name,
                      .service = service_of(slice),
                      .namespace_ = namespace_name,
                      .address = net::HostPort{endpoint.addresses.front(), *port}.to_string(),
                      .version = label_of(slice, "app.kubernetes.io/version"),
                      .zone = endpoint.zone};
    if (instance.id.empty()) instance.id = instance.address;
    if (const auto admin = port_named(slice, "admin")) {
      instance.admin_address = net::HostPort{endpoint.addresses.front(), *admin}.to_string();
    }
    if (!endpoint.nodeName.empty()) instance.metadata["node"] = endpoint.nodeName;
    if (const auto slot =
            SlotNumber::parse(instance.id.substr(instance.id.rfind('-') + 1), label_of(slice, kSlotsLabel)))
      instance.metadata[kSlotKey] = slot->text();
    if (!endpoint.conditions.ready.value_or(true)) {
      instance.weight = 0;
      instance.status.healthy = false;
      instance.status.health_reason =
          endpoint.conditions.terminating.value_or(false) ? "the pod is terminating" : "the pod is not ready";
    }
    if (instance.validate()) instances.push_back(std::move(instance));
  }
  return instances;
}

}  // namespace

Result<std::string> EndpointSlices::add_page(std::string_view json) {
  const Result<SliceList> page = parse_json<SliceList>(json, {.bytes_max = std::numeric_limits<std::size_t>::max()});
  if (!page) return fail(Error::unavailable("unexpected list of EndpointSlices: {}", page.error().message()));
  resource_version_ = page->metadata.resourceVersion;
  for (const SliceObject& slice : page->items.value_or(std::vector<SliceObject>())) {
    slices_[slice.metadata.name] = {service_of(slice), instances_in(slice, namespace_, port_name_)};
  }
  return page->metadata.continue_;
}

Result<std::set<std::string>> EndpointSlices::apply_event(std::string_view json) {
  const Result<SliceEvent> event = parse_json<SliceEvent>(json);
  if (!event) return fail(Error::unavailable("unexpected watch event: {}", event.error().message()));
  const SliceObject& slice = event->object;
  if (event->type == "ERROR") return fail(Error::out_of_range("the watch has ended: {}", slice.message));
  resource_version_ = slice.metadata.resourceVersion;
  std::set<std::string> affected;
  if (event->type == "BOOKMARK") return affected;
  if (auto before = slices_.extract(slice.metadata.name)) affected.insert(before.mapped().service);
  if (event->type != "DELETED") {
    slices_[slice.metadata.name] = {service_of(slice), instances_in(slice, namespace_, port_name_)};
    affected.insert(service_of(slice));
  }
  affected.erase("");
  return affected;
}

std::set<std::string> EndpointSlices::services() const {
  std::set<std::string> names;
  for (const auto& [name, slice] : slices_) {
    if (!slice.instances.empty()) names.insert(slice.service);
  }
  return names;
}

// A pod is in two slices while it moves between them, and in a dual-stack service.
std::vector<Instance> EndpointSlices::instances(const std::string& service) const {
  const auto rank = [](const Instance& one) { return std::pair(one.status.healthy, !one.address.starts_with('[')); };
  std::map<std::string, const Instance*> by_id;
  for (const auto& [name, slice] : slices_) {
    if (slice.service != service) continue;
    for (const Instance& instance : slice.instances) {
      const Instance*& best = by_id[instance.id];
      if (best == nullptr || rank(instance) > rank(*best)) best = &instance;
    }
  }
  std::vector<Instance> found;
  for (const auto& [id, instance] : by_id) found.push_back(*instance);
  return found;
}

}  // namespace skerry::discovery
