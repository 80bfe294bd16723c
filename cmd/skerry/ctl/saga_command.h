// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl saga`. Talks to the admin listeners of the services.
#pragma once

#include <string>
#include <vector>

#include "cmd/skerry/ctl/arguments.h"

#include "platform/operations/saga_admin.h"
#include "skerry/async/task.h"

namespace skerry::cmd {

/// Runs the command and appends to `output` incrementally. If a saga cannot be changed, continues with the others and
/// returns the first failure at the end. `admin` and `output` must outlive the task.
Task<> run_saga_command(platform::SagaAdmin& admin, SagaArguments arguments, std::string& output);

/// The same with the services that the registry knows. Warnings go to standard error. Errors: those of registry_of,
/// etcd::Client and SagaAdmin.
Task<> run_saga_command(SagaArguments arguments, std::string& output);

}  // namespace skerry::cmd
