// SPDX-License-Identifier: Apache-2.0
//
// What a nacos:// or nacos+https:// URL says. docs/reference/discovery.md explains the parameters.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "skerry/http/internal/server_url.h"

namespace skerry::nacos {

struct Settings {
  /// With their HTTP ports.
  std::vector<net::HostPort> servers;
  int grpc_offset = 0;
  /// With a leading slash, or empty.
  std::string context_path;
  std::string namespace_id;
  std::string group;
  /// The cluster that instances register in, and those that are called; empty for all.
  std::string cluster;
  std::set<std::string> called_clusters;
  /// What the server chooses a gray release by. An empty address stands for that of the connection.
  std::string client_ip;
  std::string gray_tag;
  std::map<std::string, std::string> gray_labels;
  http::internal::ServerLogin login;
  /// Null without TLS.
  std::shared_ptr<net::TlsClient> tls;
  bool has_http_tls = false;
  /// For each call.
  std::chrono::milliseconds timeout{3'000};

  /// Refuses unknown parameters, so a caller removes its own first. Reads the files that the URL names.
  static Result<Settings> from(http::internal::ServerUrl url,
                               const http::internal::ServerUrl::Environment& environment);

  /// The namespace for documents. Nacos 2 stores those of "public" under the empty name.
  std::string tenant() const { return namespace_id == "public" ? std::string() : namespace_id; }
};

}  // namespace skerry::nacos
