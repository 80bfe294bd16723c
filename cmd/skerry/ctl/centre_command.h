// SPDX-License-Identifier: Apache-2.0
//
// `skerry ctl config` on a centre other than etcd.
#pragma once

#include <string>

#include "cmd/skerry/ctl/config_arguments.h"

#include "skerry/config/secrets.h"

namespace skerry::cmd {

/// Refuses a command or an option that the centre cannot honour. `output` must outlive the task.
Task<> run_centre_command(ConfigArguments arguments, config::KeyRing keys, std::string& output);

}  // namespace skerry::cmd
