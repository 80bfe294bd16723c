// SPDX-License-Identifier: Apache-2.0
//
// Runs nginx for comparison, as a single process so that its CPU time is easy to measure, with its fastest settings: no
// access log, keep-alive and sendfile.
//
//   const std::uint16_t port = free_port();
//   const std::string server = fmt::format("server {{ listen 127.0.0.1:{}; return 200 OK; }}", port);
//   const auto nginx = start_nginx(folder, port, server);
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "bench/support/process.h"

namespace skerry::bench {

/// `servers` are the server blocks of its configuration, `port` is one that they listen on. Its files go to `folder`.
std::unique_ptr<Server> start_nginx(const std::string& folder, std::uint16_t port, const std::string& servers);

}  // namespace skerry::bench
