// SPDX-License-Identifier: Apache-2.0
//
// Runs the health checks (HealthCheck in instance.h) of a directory's instances and stores the results in etcd, where
// all callers see them. Any number of processes may run a checker: the one that holds a lock in etcd checks, and
// another takes over within seconds if it dies. A result is written only when it changes.
//
//   scope.go([&] { return directory->run(); });
//   scope.go([&] { return discovery::run_health_checks(directory); });
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "skerry/async/task.h"
#include "skerry/discovery/directory.h"
#include "skerry/net/tls.h"

namespace skerry::discovery {

struct HealthCheckerOptions {
  /// For checks with `tls`. If null, the system's certificate authorities are trusted.
  std::shared_ptr<net::TlsClient> tls = nullptr;
  /// Optional. Called when this checker has recorded a new result for an instance.
  std::function<void(const Instance&, bool healthy, const std::string& reason)> on_result = {};
  /// The zone of one of several hosts of `skerry run`. Each checks its own instances, because a bad link to another
  /// host says nothing about those there. If empty, this checker takes the instances that are on no such host.
  std::string host_zone = {};
};

/// Runs until cancelled, or until etcd refuses it for good, as with PERMISSION_DENIED. Uses etcd only once an instance
/// has a check. Returns at once if the registry has no health_store(). Another task must run the directory.
Task<> run_health_checks(std::shared_ptr<Directory> directory, HealthCheckerOptions options = {});

}  // namespace skerry::discovery
