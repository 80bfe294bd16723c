// SPDX-License-Identifier: Apache-2.0
//
// The life of a `skerry dev` or `skerry run` process: its settings, what a predecessor hands over, and its signals.
#pragma once

#include "platform/supervisor/dev_options.h"

namespace skerry::platform {

/// Runs until stopped. Returns the exit code: 0 after a graceful shutdown.
int run_dev(DevOptions options);

}  // namespace skerry::platform
