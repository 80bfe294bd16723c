// SPDX-License-Identifier: Apache-2.0
//
// What the parts of the supervisor share. It outlives them, and all of them run on one worker.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "platform/supervisor/launch_plan.h"
#include "platform/supervisor/prober.h"
#include "platform/supervisor/side_run.h"
#include "platform/terminal/terminal.h"
#include "skerry/async/sync.h"
#include "skerry/discovery/directory.h"

namespace skerry::platform {

struct SupervisorContext {
  std::shared_ptr<Terminal> terminal;
  /// Null until the platform has started.
  discovery::Directory* directory = nullptr;
  /// How long the requests that the gateway has just sent may take. Set together with `directory`.
  std::function<std::chrono::milliseconds()> gateway_drain_timeout = {};
  /// Starts a task that may outlast its instance, and is cancelled when the supervisor stops. Set while services run.
  std::function<void(std::function<Task<>()>)> run_in_background = {};
  /// May refuse the start of a process of the service.
  std::function<Task<>(std::string service)> before_start = {};
  /// Null on a single host.
  ClaimLock claim = {};
  /// Where commands and activators are called, and the zone of the activators.
  std::string ip = "127.0.0.1";
  std::string zone = {};
  Prober prober = {};
  /// The admin address of the entries that the supervisor registers. Scrapes and readiness probes go there, so they
  /// neither wake a service nor reach a program that does not expect them.
  std::string admin_address = {};
  /// The released programs, by service. They outlast the removal of a service from the project.
  std::map<std::string, ProgramVersion> versions = {};
  /// Set when the state of any service may have changed.
  Event changed = {};
  SideRuns side_runs{terminal};
};

}  // namespace skerry::platform
