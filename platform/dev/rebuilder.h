// SPDX-License-Identifier: Apache-2.0
//
// Rebuilder implements `skerry dev --watch`. It runs a service's build command when the service's sources change, and
// restarts a service when its program changes. Builds run one at a time, since services often share a build directory.
#pragma once

#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "platform/child/process.h"
#include "platform/dev/source_files.h"
#include "platform/supervisor/dev_settings.h"
#include "platform/supervisor/service_status.h"
#include "platform/terminal/terminal.h"

namespace skerry::platform {

/// Use only on the worker that created it.
class Rebuilder {
 public:
  /// Restarts all instances of the named service.
  using Restart = std::function<Task<>(std::string service)>;
  /// Called after each build, with nullopt if it succeeded.
  using Report = std::function<void(const std::string& service, std::optional<BuildFailure>)>;

  Rebuilder(const DevSettings& settings, std::shared_ptr<Terminal> terminal, Report report);

  /// Runs every build command. While a failed build leaves a service without any program, waits for a change and builds
  /// again.
  Task<> build_all();
  /// Watches until cancelled. Call after build_all().
  Task<> run(Restart restart);
  /// Watches these services from the next poll on.
  void follow(std::vector<ServiceEntry> services) { next_services_ = std::move(services); }

 private:
  struct Watched {
    ServiceEntry service;
    std::vector<std::filesystem::path> paths = {};
    SourceFilter filter = {};
    /// The sources when the last build began, and at the last poll.
    std::optional<SourceFiles> built = {};
    SourceFiles seen = {};
    bool build_failed = false;
    /// The program that is running, and the one at the last poll.
    std::optional<FileStamp> running = {};
    std::optional<FileStamp> seen_program = {};
  };

  Watched watch(const ServiceEntry& service);
  Task<> take_next_services();
  // The argument is an element of watched_.
  /// Returns true if a build ran and succeeded, or the files of a service without one have changed.
  Task<bool> build_if_changed(Watched& watched);
  Task<bool> needs_restart(Watched& watched, bool was_built);
  Task<std::optional<FileStamp>> program_stamp(Watched& watched);
  Task<ProcessExit> run_build(Watched& watched);
  Task<> show_output(std::string label);
  void say(const Watched& watched, std::string_view text, Tone tone = Tone::kPlain);

  const std::string project_file_;
  const std::filesystem::path directory_;
  const std::shared_ptr<Terminal> terminal_;
  const Report report_;
  std::vector<std::filesystem::path> skipped_;
  std::vector<Watched> watched_;
  std::optional<std::vector<ServiceEntry>> next_services_;
  std::unique_ptr<Process> build_;
  /// The output of the latest build, and its first error message.
  BuildFailure failure_;
};

}  // namespace skerry::platform
