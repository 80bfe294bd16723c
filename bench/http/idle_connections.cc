// SPDX-License-Identifier: Apache-2.0
#include "bench/http/idle_connections.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <filesystem>
#include <stdexcept>
#include <string_view>

#include "bench/support/http_load.h"
#include "bench/support/nginx.h"
#include "bench/support/process.h"

#include "skerry/base/unique_fd.h"

namespace skerry::bench {
namespace {

constexpr std::size_t kFewConnections = 1'000;
constexpr std::size_t kManyConnections = 15'000;
/// What a connection may take.
constexpr double kTargetBytes = 6 * 1024;
constexpr std::string_view kRequest = "GET /ok HTTP/1.1\r\nHost: localhost\r\n\r\n";
constexpr std::string_view kEnd = "\r\n\r\nOK";

UniqueFd open_idle_connection(std::uint16_t port) {
  UniqueFd fd(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  if (connect(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0 ||
      write(fd.get(), kRequest.data(), kRequest.size()) != static_cast<ssize_t>(kRequest.size())) {
    throw std::runtime_error("cannot connect; check the file descriptor limit (ulimit -n)");
  }
  std::string answer;
  std::array<char, 1024> buffer{};
  while (!answer.ends_with(kEnd)) {
    const ssize_t size = read(fd.get(), buffer.data(), buffer.size());
    if (size <= 0) throw std::runtime_error("the server closed a connection without responding");
    answer.append(buffer.data(), static_cast<std::size_t>(size));
  }
  return fd;
}

double bytes_per_connection(const Server& server) {
  std::vector<UniqueFd> connections;
  const auto open_until = [&](std::size_t count) {
    while (connections.size() < count) connections.push_back(open_idle_connection(server.port()));
    return server.resident_bytes();
  };
  const double with_few = open_until(kFewConnections);
  const double with_many = open_until(kManyConnections);
  return (with_many - with_few) / static_cast<double>(kManyConnections - kFewConnections);
}

void allow_connections() {
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);
}

}  // namespace

std::vector<Measurement> compare_idle_connections(const std::vector<std::string>& ours,
                                                  const std::vector<std::string>& go) {
  allow_connections();
  const std::uint16_t port = free_port();
  const auto nginx = start_nginx(std::filesystem::absolute("build/bench/http").string(), port,
                                 fmt::format("server {{ listen 127.0.0.1:{}; return 200 OK; }}", port));
  const double our_bytes = bytes_per_connection(Server(ours, kServerProcessor));
  const double go_bytes = bytes_per_connection(Server(go, kServerProcessor));
  const std::string name = "idle connection, HTTP/1.1";
  return {{name, "bytes", {our_bytes}, {kTargetBytes}, "target", true},
          {name, "bytes", {our_bytes}, {bytes_per_connection(*nginx)}, "nginx", true},
          {name, "bytes", {our_bytes}, {go_bytes}, "Go net/http", true}};
}

}  // namespace skerry::bench
