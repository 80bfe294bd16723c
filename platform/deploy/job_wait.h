// SPDX-License-Identifier: Apache-2.0
//
// Kubernetes cannot order a Deployment after a Job, so a pod waits for the Job in an init container, which runs this.
// A Job is named TASK-HASH.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "skerry/async/task.h"

namespace skerry::platform::deploy {

inline constexpr const char* kServiceAccountFolder = "/var/run/secrets/kubernetes.io/serviceaccount";
/// The ConfigMap that names each task's Job in the latest release.
inline constexpr const char* kCurrentJobs = "skerry-jobs";

enum class JobState : std::uint8_t {
  kMissing,
  /// It is missing, and the latest release does not have it.
  kReplaced,
  kRunning,
  kComplete,
  kFailed,
};

/// `list` is the API server's JobList for the Job's name.
Result<JobState> state_of_job(std::string_view list);
/// `current` is the ConfigMap kCurrentJobs.
Result<JobState> state_of_missing_job(std::string_view current, std::string_view name);

/// Asks the API server of this pod until the Job is complete, or a newer release has replaced it. Fails if the Job
/// fails, or cannot be found for a while. `say` gets a line whenever the reason for waiting changes.
Task<> wait_for_job(std::string name, std::function<void(std::string_view)> say);
/// Waits until HOST:PORT accepts a connection, which a Service does once it has a ready pod. Gives up after some
/// minutes.
Task<> wait_for_address(std::string address, std::function<void(std::string_view)> say);

}  // namespace skerry::platform::deploy
