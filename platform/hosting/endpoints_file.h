// SPDX-License-Identifier: Apache-2.0
//
// DATA/endpoints.json lists the platform's addresses, for scripts and tests that start it on free ports.
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "skerry/base/json.h"

namespace skerry::platform {

struct Endpoints {
  std::string gateway;    // "http://127.0.0.1:8080"
  std::string dashboard;  // "http://127.0.0.1:8000"
  std::string etcd;       // "http://127.0.0.1:2379"
  std::string kafka;      // "127.0.0.1:9092"
  std::string otlp_grpc;  // "127.0.0.1:4317"
  std::string otlp_http;  // "http://127.0.0.1:4318"
  /// Jaeger's query API.
  std::string trace_query;
  /// /metrics, /health, /ready and /debug of this process.
  std::string admin;
  /// The URL of the registry of instances, if that is not `etcd`.
  std::optional<std::string> registry = {};
  /// The URL of the services' configuration centre.
  std::optional<std::string> config = {};
  /// Set if that server is the embedded one and asks for a login.
  std::optional<bool> etcd_needs_login = {};
  std::optional<bool> kafka_needs_login = {};
  /// Set if traces and logs go to `platform.otlp`, so that `trace_query` has no new ones.
  std::optional<bool> exports_elsewhere = {};
};
BOOST_DESCRIBE_STRUCT(Endpoints, (),
                      (gateway, dashboard, etcd, kafka, otlp_grpc, otlp_http, trace_query, admin, registry, config,
                       etcd_needs_login, kafka_needs_login, exports_elsewhere))

/// Appears when startup is complete: scripts take it to mean that the healthy services are ready.
inline constexpr const char* kEndpointsFile = "endpoints.json";
/// The same content, written before any service starts, so that `skerry ctl` works during startup.
inline constexpr const char* kEarlyEndpointsFile = "endpoints.early.json";
/// The name of the data directory when --data is not given.
inline constexpr const char* kDefaultDataDirectory = ".skerry";

/// Writes the file atomically: a reader sees the old one or the new one.
Result<> write_endpoints(const std::filesystem::path& data, const Endpoints& endpoints,
                         const char* name = kEndpointsFile);
/// Reads kEndpointsFile, or kEarlyEndpointsFile during startup.
/// NOT_FOUND if no platform has written it; INVALID_ARGUMENT, naming the file, if it is damaged.
Result<Endpoints> read_endpoints(const std::filesystem::path& data);
/// Removes both files. The caller must hold the lock of the data directory.
void remove_endpoints(const std::filesystem::path& data);

}  // namespace skerry::platform
