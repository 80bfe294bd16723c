// SPDX-License-Identifier: Apache-2.0
//
// The main() of a benchmarked server. It runs one worker until SIGTERM, prints its port to standard output ("listening
// on PORT"), and uses default telemetry with a span consumer (--no-tracing disables tracing).
//
//   int main(int argc, char** argv) {
//     http::Routes routes = ...;
//     return bench::run_measured_server("hello", argc, argv, routes.handler());
//   }
#pragma once

#include <string>

#include "skerry/http/message.h"
#include "skerry/http/server.h"

namespace skerry::bench {

/// Gives main's exit code: 0 after an orderly stop.
int run_measured_server(std::string name, int argc, char** argv, http::Handler handler,
                        http::ServerOptions options = {});

}  // namespace skerry::bench
