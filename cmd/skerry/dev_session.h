// SPDX-License-Identifier: Apache-2.0
//
// DevSession: one run of `skerry dev`, from the empty terminal to the last process.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "cmd/skerry/dev_settings.h"
#include "cmd/skerry/platform.h"
#include "cmd/skerry/supervised_instance.h"
#include "cmd/skerry/terminal.h"

#include "skerry/async/scope.h"
#include "skerry/async/sync.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/http/client.h"

namespace skerry::cmd {

/// Belongs to the worker that it was made on.
class DevSession {
 public:
  DevSession(DevSettings settings, std::shared_ptr<Terminal> terminal);
  DevSession(const DevSession&) = delete;
  DevSession& operator=(const DevSession&) = delete;

  /// Starts everything, says so, and stays until request_stop() or a failure; then stops everything in order. Fails
  /// with what made it stop. A service that does not start is a failure only if no service starts.
  Task<> run();
  void request_stop() { stop_.set(); }

 private:
  Task<> start(Scope& scope);
  /// Keeps the task going until it ends by itself; its failure stops everything.
  void run_beside(Scope& scope, std::function<Task<>()> task);
  Result<> lock_data_directory();
  Result<> plan_instances();
  Task<> watch_startup();
  Task<> watch_instance(SupervisedInstance& instance);
  std::optional<discovery::Instance> registration_of(const SupervisedInstance& instance) const;
  Task<bool> is_ready(discovery::Instance registration);
  Task<> check_routes();
  Result<> announce_if_started();
  Task<> housekeeping();
  Task<> stop_everything();

  const DevSettings settings_;
  const std::shared_ptr<Terminal> terminal_;
  /// Declared before everything that uses the data directory, so that it is released last.
  std::optional<disk::DirectoryLock> lock_;
  std::unique_ptr<Platform> platform_;
  std::vector<std::unique_ptr<SupervisedInstance>> instances_;
  /// The number of instances that are not ready yet, have not failed, and have not reached the start timeout.
  std::size_t starting_ = 0;
  Event announced_;
  http::Client client_;
  Event stop_;
  std::optional<Error> failure_;
  std::chrono::steady_clock::time_point started_ = std::chrono::steady_clock::now();
};

}  // namespace skerry::cmd
