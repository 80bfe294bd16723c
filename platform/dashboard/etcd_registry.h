// SPDX-License-Identifier: Apache-2.0
//
// Reads the service registry for the dashboard, from the embedded etcd server or any other etcd.
//
//   std::shared_ptr<etcd::Client> client = co_await etcd::connect({.endpoints = {"http://127.0.0.1:2379"}});
//   options.read_registry = read_etcd(client);
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "skerry/async/task.h"

namespace skerry::etcd {
class Client;
}

namespace skerry::platform::dashboard {

/// A key under discovery::kServicesRoot and its value.
struct RegistryEntry {
  std::string key;
  std::string value;
};

/// Returns the current entries under discovery::kServicesRoot. Must be thread-safe: every worker calls it.
using ReadRegistry = std::function<Task<std::vector<RegistryEntry>>()>;

/// Returns a reader that lists the instances of all namespaces at one revision. The reader caches nothing, so the
/// dashboard shows what is registered now and reports registry outages. Reads fail like etcd::Client::list().
ReadRegistry read_etcd(std::shared_ptr<skerry::etcd::Client> client);

}  // namespace skerry::platform::dashboard
