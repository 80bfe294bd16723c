// SPDX-License-Identifier: Apache-2.0
//
// `skerry dev FILE` runs the platform and supervises the services of a project file in one terminal. It prints a line
// that starts with "ready" once every instance is registered and ready, and shuts down gracefully on SIGINT, SIGTERM or
// SIGHUP. See docs/operate/dev.md. `skerry run` is the same with other defaults (docs/operate/one-server.md).
#pragma once

#include "platform/supervisor/dev_options.h"

namespace CLI {
class App;
}

namespace skerry::cmd {

/// The options of `skerry run` for several hosts and their load balancer.
void add_host_options(CLI::App& command, platform::DevOptions& options);

/// The options of `skerry run` before its command line is read.
platform::DevOptions production_defaults();

}  // namespace skerry::cmd
