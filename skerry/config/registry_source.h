// SPDX-License-Identifier: Apache-2.0
//
// RegistrySource feeds a configuration layer from the registry. It reads one key and then watches it, so a change takes
// effect moments after it is written, without a restart or polling.
//
//   config::RegistrySource source(client, {.group = "shop", .data_id = "order"}, configuration);
//   scope.go([&]() -> Task<> { co_await source.run(); });
//   co_await source.loaded();                      // before the first request is served
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/config/config_key.h"
#include "skerry/config/configuration.h"
#include "skerry/etcd/client.h"
#include "skerry/etcd/mirror.h"

namespace skerry::config {

class RegistrySource {
 public:
  /// Receives the key's document, or nullopt if the key does not exist. Must report invalid documents itself.
  using Apply = std::function<void(const std::optional<std::string>& document)>;
  /// See etcd::MirrorOptions::on_connection.
  using OnConnection = std::function<void(const Result<>&)>;

  RegistrySource(std::shared_ptr<etcd::Client> client, ConfigKey key, Apply apply, OnConnection on_connection = {});
  /// Updates the registry layer of `configuration`, which must outlive this object.
  template <class T>
  RegistrySource(std::shared_ptr<etcd::Client> client, ConfigKey key, Configuration<T>& configuration,
                 OnConnection on_connection = {})
      : RegistrySource(
            std::move(client), std::move(key),
            [&configuration](const std::optional<std::string>& document) {
              // The configuration reports rejected documents itself; the watch continues.
              (void)configuration.apply(Layer::kRegistry, document);
            },
            std::move(on_connection)) {}
  RegistrySource(const RegistrySource&) = delete;
  RegistrySource& operator=(const RegistrySource&) = delete;

  /// Calls `notice` when the registry has restarted without the key. Call it before run().
  void on_loss(std::function<void()> notice) { on_loss_ = std::move(notice); }

  /// Watches the key until cancelled. Fails if the registry rejects the first read (such as PERMISSION_DENIED), or with
  /// INVALID_ARGUMENT for an invalid key. While the registry is unreachable or denies access later, keeps retrying and
  /// keeps the last document. Deleting the key removes the layer, but a registry that restarts without its data does
  /// not.
  Task<> run();

  /// Waits until the document, or its absence, has been applied for the first time.
  Task<> loaded() { co_await loaded_.wait(); }

 private:
  Task<> take(etcd::MirrorUpdate update);

  const std::shared_ptr<etcd::Client> client_;
  const ConfigKey key_;
  const Apply apply_;
  const OnConnection on_connection_;
  std::function<void()> on_loss_;
  Event loaded_;
};

}  // namespace skerry::config
