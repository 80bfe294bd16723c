// SPDX-License-Identifier: Apache-2.0
//
// The samples from this module's public headers. A test compiles this file; nothing runs it.
#include <boost/json/value.hpp>

#include "skerry/async/scope.h"
#include "skerry/base/clock.h"
#include "skerry/config/archive.h"
#include "skerry/config/config_key.h"
#include "skerry/config/configuration.h"
#include "skerry/config/json_schema.h"
#include "skerry/config/layers.h"
#include "skerry/config/registry_source.h"
#include "skerry/config/subscription.h"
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

using namespace std::chrono_literals;

struct MailConfig {
  std::uint16_t port = 587;
  std::string password;
  static constexpr std::array<std::string_view, 1> kSecretFields{"password"};
};
BOOST_DESCRIBE_STRUCT(MailConfig, (), (port, password))

void json_schema_sample() { std::string schema = config::json_schema<MailConfig>(); }

Task<> history_sample(std::shared_ptr<etcd::Client> client) {
  std::vector<config::Change> changes = co_await config::changes_between(client, system_now() - 1h, system_now());
  for (const config::Change& change : changes) fmt::print("{} by {}\n", change.key().path(), change.author);
}

void document_sample() { config::Document document{.format = config::Format::kYaml, .text = "max_items: 5\n"}; }

void gray_release_sample() {
  config::GrayRelease gray{.tags = {"canary"}, .percent = 10};
  bool selected = gray.selects("order-1", {"zone=a"});
}

void secrets_sample() {
  Result<config::KeyRing> keys = config::KeyRing::parse(config::KeyRing::generate_key());
  Result<std::string> secret = keys->encrypt("hunter2");
  Result<std::string> plain = keys->decrypt("password=" + *secret);  // "password=hunter2"
}

Task<> store_sample(std::shared_ptr<etcd::Client> client) {
  config::Store store(client);
  config::ConfigKey key{.group = "shop", .data_id = "order"};
  co_await store.publish(key, {.format = config::Format::kYaml, .text = "max_items: 5"}, {.author = "ada"});
  co_await store.rollback(key, 1, {.author = "ada", .comment = "too low"});
}

Task<> archive_sample(config::Store& store) {
  config::Archive archive = co_await config::export_documents(store, "staging/");
  co_await config::import_documents(store, archive, {.namespace_ = "production", .write = {.author = "ada"}});
}

Task<> subscriber_sample(std::shared_ptr<etcd::Client> client, std::function<Task<>(std::optional<std::string>)> apply,
                         Scope& scope) {
  config::Subscriber subscriber(client, {.instance = "mailer-1", .service = "mailer"});
  config::Subscription subscription(subscriber, {.key = {.group = "shop", .data_id = "mail"}, .apply = apply});
  scope.go([&] { return subscriber.run(); });
  scope.go([&] { return subscription.run(); });
  co_await subscription.loaded();
}

}  // namespace
}  // namespace skerry
