// SPDX-License-Identifier: Apache-2.0
//
// Setup is what features build their stages from while one configuration is loaded. The load may still be refused, or
// be a mere check, so building must neither change existing components nor use the network. Do not keep a Setup.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <typeindex>
#include <utility>

#include "platform/gateway/gateway_options.h"
#include "platform/gateway/stage/component.h"

namespace skerry::telemetry {
class Metrics;
}

namespace skerry::platform::gateway {

struct ComponentEntry {
  std::shared_ptr<Component> component;
  std::shared_ptr<const void> settings;
};
/// By the types of component and settings, and by name.
using Components = std::multimap<std::pair<std::type_index, std::string>, ComponentEntry>;

class Setup {
 public:
  Setup(const GatewayOptions& options, telemetry::Metrics& metrics, const Components& previous, Components& current)
      : options_(options), metrics_(metrics), previous_(previous), current_(current) {}

  /// Outlives the stages, but not the components. Its `routes` last only as long as this Setup.
  const GatewayOptions& options() const { return options_; }
  /// A feature's gateway-wide settings.
  template <class T>
  const T& settings() const {
    return options_.settings.get<T>();
  }
  /// Outlives the gateway.
  telemetry::Metrics& metrics() const { return metrics_; }

  /// Returns the T with this name and equal settings from this configuration or the previous one. Otherwise calls
  /// `make`, which returns a shared_ptr<T> or a Result of one. A component that a configuration does not ask for is
  /// dropped, so ask for its dependencies outside `make`.
  template <class T, class Settings, class Make>
  auto component(std::string name, const Settings& settings, Make make) -> decltype(make()) {
    Components::key_type key(typeid(std::pair<T*, Settings*>), std::move(name));
    const Equal equal = [](const void* a, const void* b) {
      return *static_cast<const Settings*>(a) == *static_cast<const Settings*>(b);
    };
    if (std::shared_ptr<Component> found = reuse(key, &settings, equal)) return std::static_pointer_cast<T>(found);
    auto made = make();
    if (const Result<std::shared_ptr<T>> result = made) {
      add(std::move(key), {*result, std::make_shared<const Settings>(settings)});
    }
    return made;
  }
  /// For a component that no setting affects.
  template <class T, class Make>
  auto component(std::string name, Make make) {
    return component<T>(std::move(name), true, std::move(make));
  }

 private:
  using Equal = bool (*)(const void*, const void*);
  std::shared_ptr<Component> reuse(const Components::key_type& key, const void* settings, Equal equal);
  void add(Components::key_type key, ComponentEntry entry);

  const GatewayOptions& options_;
  telemetry::Metrics& metrics_;
  const Components& previous_;
  Components& current_;
};

}  // namespace skerry::platform::gateway
