// SPDX-License-Identifier: Apache-2.0
//
// Endpoints is an immutable snapshot of a service's live instances, prepared for load balancing. When an instance is
// added or removed, a new snapshot takes over the outlier state of the remaining instances.
//
//   Endpoints endpoints(instances, previous.get());
//   live.set(endpoints.addresses());                // for an http::Client
#pragma once

#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

#include "skerry/discovery/instance.h"
#include "skerry/discovery/outlier.h"
#include "skerry/http/resolver.h"

namespace skerry::discovery {

/// State shared by the endpoints of one snapshot. Only the outlier states are mutable.
struct EndpointGroup {
  /// Indices into Endpoints::addresses(). Each instance appears in proportion to its weight, spread as evenly as
  /// possible.
  std::vector<std::uint32_t> schedule;
  /// In the order of addresses().
  std::vector<std::shared_ptr<OutlierState>> outliers;
};

/// The registered instance behind an address. Stored as the tag of an http::Endpoint.
class Endpoint {
 public:
  Endpoint(Instance instance, std::shared_ptr<OutlierState> outlier, std::shared_ptr<const EndpointGroup> group)
      : instance_(std::move(instance)), outlier_(std::move(outlier)), group_(std::move(group)) {}

  const Instance& instance() const { return instance_; }
  OutlierState& outlier() const { return *outlier_; }
  const std::shared_ptr<OutlierState>& shared_outlier() const { return outlier_; }
  const EndpointGroup& group() const { return *group_; }

  /// Returns the endpoint's tag, or null if the endpoint does not come from a registry. The cast is unchecked: the
  /// resolver's tags must all be null or of this type.
  static const Endpoint* of(const http::Endpoint& endpoint) { return static_cast<const Endpoint*>(endpoint.tag.get()); }

 private:
  Instance instance_;
  // Stored separately because it survives updates of the instance, such as a new weight.
  std::shared_ptr<OutlierState> outlier_;
  std::shared_ptr<const EndpointGroup> group_;
};

/// The maximum length of a schedule. Weights that would need more slots are scaled down.
inline constexpr std::size_t kMaxScheduleSlots = 4'096;

class Endpoints {
 public:
  Endpoints() = default;
  /// Instances with the same id and address as in `previous` keep their outlier state. `previous` may be null.
  explicit Endpoints(std::vector<Instance> instances, const Endpoints* previous = nullptr);

  /// All instances, including drained ones, sorted by id.
  const std::vector<std::shared_ptr<const Endpoint>>& all() const { return all_; }
  bool empty() const { return all_.empty(); }
  std::size_t size() const { return all_.size(); }

  /// The addresses of the instances that are not drained, each tagged with its Endpoint.
  const http::Endpoints& addresses() const { return addresses_; }

 private:
  std::vector<std::shared_ptr<const Endpoint>> all_;
  http::Endpoints addresses_;
};

/// Computes the smooth weighted round-robin schedule for EndpointGroup. All weights must be nonzero.
std::vector<std::uint32_t> make_schedule(std::vector<std::uint32_t> weights);

}  // namespace skerry::discovery
