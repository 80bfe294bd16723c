// SPDX-License-Identifier: Apache-2.0
#include "tests/conformance/registry/server_process.h"

#include <fmt/core.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>

namespace skerry::conformance {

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
  process_.wait_until([this] { return accepts_connections(client_port_); });
}

void ServerProcess::wipe() {
  ASSERT_FALSE(process_.is_running());
  std::filesystem::remove_all(directory_ + "/data");
}

}  // namespace skerry::conformance
