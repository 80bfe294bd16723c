// SPDX-License-Identifier: Apache-2.0
//
// The project file of `skerry dev`: the services and their instance counts, the gateway's routes, and any external
// platform components. docs/reference/project-file.md is the reference.
//
//   platform: {etcd: "http://127.0.0.1:2379", kafka: "127.0.0.1:9092"}       # absent: embedded
//   gateway:
//     routes:
//       - {path_prefix: /api/orders, methods: [GET, POST], service: order, deadline_ms: 2000}
//     tls: {cert: gateway.crt, key: gateway.key}                             # absent: no encryption
//   services:
//     - {name: order, program: shop-order, instances: 2, env: {KEY: value}, config: {max_items: 50}}
//     - {name: web, command: node app.js, health_check: http:/health, depends_on: [order], scale: {min: 0}}
#pragma once

#include <boost/json/value.hpp>

#include <array>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/telemetry_settings.h"
#include "platform/project/mtls_settings.h"
#include "platform/project/scale_entry.h"
#include "skerry/base/json.h"
#include "skerry/events/internal/trigger.h"

namespace skerry::platform {

/// The maximum number of services per project.
inline constexpr std::size_t kMaxServices = 200;
/// In a service's `command`, stands for the port that the instance must listen on.
inline constexpr std::string_view kPortReference = "${PORT}";
/// The `health_check` of a command that listens on no port.
inline constexpr std::string_view kNoHealthCheck = "none";

struct PlatformEntry {
  std::optional<std::string> etcd;
  /// The brokers. The file says `kafka: host:port` or `kafka: {brokers, properties}`.
  std::optional<std::string> kafka;
  /// librdkafka client properties. They may hold passwords: never print them.
  std::map<std::string, std::string> kafka_properties = {};
  /// The URLs of PostgreSQL, Redis and RabbitMQ for every service. They may hold passwords too.
  std::optional<std::string> database = {};
  std::optional<std::string> redis = {};
  std::optional<std::string> amqp = {};
  /// The URL of the OTLP collector that gets the telemetry of the services and the gateway.
  std::optional<std::string> otlp = {};
  /// The URL of a registry of instances other than `etcd`.
  std::optional<std::string> registry = {};
};
BOOST_DESCRIBE_STRUCT(PlatformEntry, (), (etcd, kafka, database, redis, amqp, otlp, registry))

struct ServiceEntry {
  std::string name;
  /// Looked up beside the project file, then beside the skerry binary. Empty if the service has a `command`.
  std::string program;
  std::uint32_t instances = 1;
  std::map<std::string, std::string> env;
  /// The service's configuration, an object: the layer above its defaults.
  boost::json::value config;
  /// Another service of the file, whose data this one shares while it registers under its own name.
  std::string release_of = {};
  /// For `skerry dev --watch`: a shell command, and the paths whose changes run it. Default: the file's directory.
  std::string build = {};
  std::vector<std::string> watch = {};
  /// What the instances register, in the forms of discovery::TraitTexts.
  std::string version = {};
  std::string zone = {};
  std::string weight = {};
  std::string tags = {};
  std::string metadata = {};
  std::string check = {};
  /// Instead of `program`: a program in any language, and its arguments. A string in the file is run by /bin/sh.
  std::vector<std::string> command = {};
  /// Relative to the project file.
  std::string working_directory = {};
  /// The port of a command that ignores PORT. Zero: each instance gets a free one.
  std::uint16_t port = 0;
  /// How the supervisor probes an instance: in the form of `check`, or kNoHealthCheck.
  std::string health_check = {};
  /// "http1" or "http2": how the gateway calls a command. Empty: HTTP/2 only if its health check is gRPC.
  std::string protocol = {};
  /// The services that must be ready before this one starts.
  std::vector<std::string> depends_on = {};
  /// Instead of `instances`.
  std::optional<ScaleEntry> scale = {};
  /// Set if the command runs behind `skerry sidecar`: its further options (see sidecar_entry.h).
  std::optional<std::vector<std::string>> sidecar = {};
  /// As written, or empty; see supervision.h.
  std::string restart_order = {};
  std::string unresponsive_timeout = {};
  std::string drain_timeout = {};
  static constexpr std::array<std::string_view, 1> kRequiredFields{"name"};
  Result<> validate() const;
  /// The name in the program: that of the service which this one is a release of, if any.
  const std::string& own_name() const { return release_of.empty() ? name : release_of; }
};
BOOST_DESCRIBE_STRUCT(ServiceEntry, (),
                      (name, program, instances, env, config, release_of, build, watch, version, zone, weight, tags,
                       metadata, check, command, working_directory, port, health_check, protocol, depends_on, scale,
                       sidecar, restart_order, unresponsive_timeout, drain_timeout))

struct ProjectFile {
  PlatformEntry platform;
  /// Validated, but as written, with every scalar as a string (see platform/gateway/settings.h).
  boost::json::value gateway;
  std::vector<ServiceEntry> services;
  /// Empty without mutual TLS.
  std::optional<MtlsSettings> mtls = {};
  /// Settings that are valid but probably do not do what their author meant. The caller prints them.
  std::vector<std::string> warnings = {};
  /// May hold secrets.
  skerry::platform::collector::TelemetrySettings telemetry = {};
  /// May hold secrets.
  std::vector<events::internal::Trigger> triggers = {};
  /// The file as read_project_file() read it.
  std::string text = {};
  Result<> validate() const;
};
BOOST_DESCRIBE_STRUCT(ProjectFile, (), (platform, gateway, services))

/// Parses and validates the text. INVALID_ARGUMENT names the field. Unknown keys are rejected: the file is written by
/// hand, so they are typos.
Result<ProjectFile> parse_project_file(const std::string& text);

/// A standalone server skips the sections and the platform entries that it does not use, and so needs none of their
/// secrets.
enum class ProjectUse : std::uint8_t { kEverything, kGateway, kCollector, kTriggers };

/// Reads and parses the file. NOT_FOUND says which file is missing.
Result<ProjectFile> read_project_file(const std::string& path, ProjectUse use = ProjectUse::kEverything);

/// Parses `project.text` again, with the present contents of the files that it refers to.
Result<ProjectFile> expand_again(const ProjectFile& project, const std::string& path);

/// Replaces each kPortReference in the arguments of a command.
void insert_port(std::vector<std::string>& arguments, std::uint16_t port);

/// The path of a service's program: beside the project file, else beside this binary. NOT_FOUND names both places.
Result<std::string> find_program(const std::string& program, const std::string& project_path);

}  // namespace skerry::platform
