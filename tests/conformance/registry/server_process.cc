// SPDX-License-Identifier: Apache-2.0
#include "tests/conformance/registry/server_process.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <fmt/core.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "skerry/base/ids.h"
#include "skerry/base/unique_fd.h"

namespace skerry::conformance {
namespace {

constexpr std::chrono::seconds kStartLimit{30};
constexpr int kLookEveryMs = 5;
constexpr std::uint64_t kFirstPort = 20'000;
constexpr std::uint64_t kPortCount = 12'000;
constexpr int kPortTries = 100;

sockaddr_in loopback(std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(port);
  return address;
}

std::string tail_of(const std::string& path) {
  std::ifstream file(path);
  std::stringstream text;
  text << file.rdbuf();
  const std::string all = text.str();
  return all.size() > 2'000 ? all.substr(all.size() - 2'000) : all;
}

}  // namespace

const char* program_of(ServerKind kind) {
  switch (kind) {
    case ServerKind::kSkerry:
      return SKERRY_PROGRAM;
    case ServerKind::kEtcd:
      return "/usr/bin/etcd";
    case ServerKind::kNewestEtcd:
      return SKERRY_NEWEST_ETCD;
  }
  return "";
}

// Reserves the port against concurrent test programs until this process exits.
bool hold_port(std::uint16_t port) {
  static std::vector<UniqueFd> held;
  const std::filesystem::path folder = std::filesystem::temp_directory_path() / "skerry-test-ports";
  std::filesystem::create_directories(folder);
  UniqueFd lock(open((folder / std::to_string(port)).c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0666));
  if (!lock || flock(lock.get(), LOCK_EX | LOCK_NB) != 0) return false;
  held.push_back(std::move(lock));
  return true;
}

// The kernel assigns ephemeral ports from 32768 up to port-0 binds and outgoing connections, so such a port could be
// reused before the server binds it.
std::uint16_t free_port() {
  for (int tries = 0; tries < kPortTries; ++tries) {
    const auto port = static_cast<std::uint16_t>(kFirstPort + random_below(kPortCount));
    if (!hold_port(port)) continue;
    const UniqueFd fd(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const sockaddr_in address = loopback(port);
    if (bind(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0) return port;
  }
  ADD_FAILURE() << "no free port";
  return 0;
}

std::vector<ServerKind> ServerProcess::available() {
  std::vector<ServerKind> kinds;
  for (const ServerKind kind : {ServerKind::kSkerry, ServerKind::kEtcd, ServerKind::kNewestEtcd})
    if (access(program_of(kind), X_OK) == 0) kinds.push_back(kind);
  return kinds;
}

ServerProcess::ServerProcess(ServerKind kind, ServerTls tls)
    : kind_(kind), tls_(std::move(tls)), client_port_(free_port()), peer_port_(free_port()) {
  std::string pattern = (std::filesystem::temp_directory_path() / "skerry-registry-XXXXXX").string();
  directory_ = mkdtemp(pattern.data());
}

ServerProcess::~ServerProcess() {
  process_.kill();
  std::filesystem::remove_all(directory_);
}

std::string ServerProcess::endpoint() const { return fmt::format("127.0.0.1:{}", client_port_); }

std::vector<std::string> ServerProcess::command() const {
  const std::string data = directory_ + "/data";
  const bool secure = !tls_.certificate.empty();
  if (kind_ == ServerKind::kSkerry) {
    std::vector<std::string> command{program_of(kind_), "etcd", "--data", data, "--listen", endpoint()};
    if (secure) {
      command.insert(command.end(),
                     {"--tls-cert", tls_.certificate, "--tls-key", tls_.key, "--tls-client-ca", tls_.client_authority});
    }
    return command;
  }
  const std::string client_url = (secure ? "https://" : "http://") + endpoint();
  const std::string peer_url = fmt::format("http://127.0.0.1:{}", peer_port_);
  std::vector<std::string> command{program_of(kind_),
                                   "--data-dir",
                                   data,
                                   "--listen-client-urls",
                                   client_url,
                                   "--advertise-client-urls",
                                   client_url,
                                   "--listen-peer-urls",
                                   peer_url,
                                   "--initial-advertise-peer-urls",
                                   peer_url,
                                   "--initial-cluster",
                                   "default=" + peer_url};
  if (secure) {
    command.insert(command.end(), {"--cert-file", tls_.certificate, "--key-file", tls_.key, "--trusted-ca-file",
                                   tls_.client_authority, "--client-cert-auth"});
  }
  return command;
}

void ServerProcess::start() {
  process_.start(command(), directory_ + "/log");
  const auto limit = std::chrono::steady_clock::now() + kStartLimit;
  while (!accepts_connections()) {
    if (process_.ends_within(kLookEveryMs)) return stop_waiting("it ended");
    if (std::chrono::steady_clock::now() > limit) return stop_waiting("its port does not accept connections");
  }
}

void ServerProcess::stop_waiting(const std::string& why) {
  GTEST_FAIL() << "the registry does not start: " << why << "\n" << tail_of(directory_ + "/log");
}

bool ServerProcess::accepts_connections() const {
  const UniqueFd fd(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const sockaddr_in address = loopback(client_port_);
  return connect(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) == 0;
}

void ServerProcess::wipe() {
  ASSERT_FALSE(process_.is_running());
  std::filesystem::remove_all(directory_ + "/data");
}

}  // namespace skerry::conformance
