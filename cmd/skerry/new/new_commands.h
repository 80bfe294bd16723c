// SPDX-License-Identifier: Apache-2.0
//
// `skerry new` and `skerry add`, in the current directory. Each prints the outcome and returns the exit code.
#pragma once

#include "platform/scaffold/add_service.h"
#include "platform/scaffold/new_project.h"

namespace skerry::cmd {

int run_new(const platform::scaffold::NewOptions& options);
int run_add(const platform::scaffold::AddOptions& options);

}  // namespace skerry::cmd
