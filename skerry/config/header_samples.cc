// SPDX-License-Identifier: Apache-2.0
//
// The samples from this module's public headers. A test compiles this file; nothing runs it.
#include <boost/json/value.hpp>

#include "skerry/async/scope.h"
#include "skerry/config/config_key.h"
#include "skerry/config/configuration.h"
#include "skerry/config/layers.h"
#include "skerry/config/registry_source.h"
#include "skerry/config/yaml.h"

namespace skerry {
namespace {

struct OrderConfig {
  int max_items = 100;
  int downstream_timeout_ms = 500;
  Result<> validate() const {
    if (max_items < 1) return fail(invalid_field("max_items", "expected at least 1"));
    return {};
  }
};
BOOST_DESCRIBE_STRUCT(OrderConfig, (), (max_items, downstream_timeout_ms))

void layers_sample() {
  config::Layers<OrderConfig> layers;
  Result<config::Applied> applied = layers.apply(config::Layer::kRegistry, R"({"max_items": 20})");
  int limit = layers.value().max_items;  // 20
}

void config_key_sample() {
  config::ConfigKey key{.group = "shop", .data_id = "order"};
  key.path();  // "/skerry/config/public/shop/order"
}

void configuration_sample(const std::string& text) {
  Result<std::unique_ptr<config::Configuration<OrderConfig>>> made =
      config::Configuration<OrderConfig>::create({.file = text, .environment = config::process_environment()});
  auto now = (*made)->get();                 // std::shared_ptr<const OrderConfig>
  Live<OrderConfig> live = (*made)->live();  // to watch for changes
}

Task<> registry_source_sample(std::shared_ptr<etcd::Client> client, config::Configuration<OrderConfig>& configuration,
                              Scope& scope) {
  config::RegistrySource source(client, {.group = "shop", .data_id = "order"}, configuration);
  scope.go([&]() -> Task<> { co_await source.run(); });
  co_await source.loaded();  // before the first request is served
}

void yaml_sample(std::string_view text) { Result<boost::json::value> file = config::parse_yaml(text); }

}  // namespace
}  // namespace skerry
