// SPDX-License-Identifier: Apache-2.0
//
// The project file of `skerry dev`: which services run, how often, behind which routes, and which parts of the platform
// stand elsewhere.
//
//   platform: {etcd: "http://127.0.0.1:2379", kafka: "127.0.0.1:9092"}       # absent: embedded
//   gateway:
//     routes:
//       - {path_prefix: /api/orders, methods: [GET, POST], service: order, deadline_ms: 2000}
//     tls: {cert: gateway.crt, key: gateway.key}                             # absent: no encryption
//   services:
//     - {name: order, program: shop-order, instances: 2, env: {KEY: value}, config: {max_items: 50}}
#pragma once

#include <boost/json/value.hpp>

#include <array>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/json.h"
#include "skerry/http/server.h"

namespace skerry::cmd {

/// The most instances of one service, and the most services, that one supervisor runs.
inline constexpr std::uint32_t kMaxInstances = 100;
inline constexpr std::size_t kMaxServices = 200;

struct PlatformEntry {
  std::optional<std::string> etcd;
  /// The brokers. The file says `kafka: host:port` or `kafka: {brokers, properties}`.
  std::optional<std::string> kafka;
  /// librdkafka client properties. They may hold passwords: never print them.
  std::map<std::string, std::string> kafka_properties = {};
};
BOOST_DESCRIBE_STRUCT(PlatformEntry, (), (etcd, kafka))

struct RouteEntry {
  /// Empty: what the REST paths of the service's gRPC methods begin with.
  std::string path_prefix;
  /// Empty: every method.
  std::vector<std::string> methods;
  std::string service;
  /// How long the service may take to answer.
  std::optional<std::uint32_t> deadline_ms;
  /// A server that is not in the registry, such as "http://127.0.0.1:3000". `service` is then empty.
  std::string url = {};
  static constexpr std::array<std::string_view, 1> kRequiredFields{"service"};
  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(RouteEntry, (), (path_prefix, methods, service, deadline_ms))

/// PEM files, which are looked up beside the project file.
struct GatewayTlsEntry {
  std::string cert;
  std::string key;
  /// Lets in clients with a certificate of these authorities alone.
  std::string client_ca;
  static constexpr std::array<std::string_view, 2> kRequiredFields{"cert", "key"};
};
BOOST_DESCRIBE_STRUCT(GatewayTlsEntry, (), (cert, key, client_ca))

struct GatewayEntry {
  std::vector<RouteEntry> routes;
  std::optional<GatewayTlsEntry> tls;
  /// The largest body of a request.
  std::uint64_t max_body_bytes = http::ServerOptions().max_body_bytes;
  /// GET /openapi.json tells what the routes lead to.
  bool openapi = false;
};
BOOST_DESCRIBE_STRUCT(GatewayEntry, (), (routes, tls, max_body_bytes, openapi))

struct ServiceEntry {
  std::string name;
  /// Looked up beside the project file, then beside the skerry binary.
  std::string program;
  std::uint32_t instances = 1;
  std::map<std::string, std::string> env;
  /// The service's configuration, an object: the layer above its defaults.
  boost::json::value config;
  static constexpr std::array<std::string_view, 2> kRequiredFields{"name", "program"};
  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(ServiceEntry, (), (name, program, instances, env, config))

struct ProjectFile {
  PlatformEntry platform;
  GatewayEntry gateway;
  std::vector<ServiceEntry> services;
  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(ProjectFile, (), (platform, gateway, services))

/// Parses and checks the text. INVALID_ARGUMENT names the field; an unknown key is refused, since it is a typing
/// mistake here: nobody else writes this file.
Result<ProjectFile> parse_project_file(const std::string& text);

/// Reads and parses the file. NOT_FOUND says which file is missing.
Result<ProjectFile> read_project_file(const std::string& path);

/// The path of a service's program: beside the project file, else beside this binary. NOT_FOUND names both places.
Result<std::string> find_program(const std::string& program, const std::string& project_path);

}  // namespace skerry::cmd
