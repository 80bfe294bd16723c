// SPDX-License-Identifier: Apache-2.0
//
// The project file of `skerry dev`: the services and their instance counts, the gateway's routes, and any external
// platform components. docs/reference/project-file.md is the reference.
//
//   platform: {etcd: "http://127.0.0.1:2379", kafka: "127.0.0.1:9092"}       # absent: embedded
//   gateway:
//     routes:
//       - {path_prefix: /api/orders, methods: [GET, POST], service: order, deadline: 2s}
//     tls: {cert: gateway.crt, key: gateway.key}                             # absent: no encryption
//   services:
//     - {name: order, program: shop-order, instances: 2, env: {KEY: value}, config: {max_items: 50}}
//     - {name: web, command: node app.js, health_check: http:/health, depends_on: [order], scale: {min: 0}}
#pragma once

#include <boost/json/value.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/telemetry_settings.h"
#include "platform/project/backup_entry.h"
#include "platform/project/mtls_settings.h"
#include "platform/project/platform_entry.h"
#include "platform/project/service_entry.h"
#include "platform/settings/project_source.h"
#include "skerry/base/json.h"
#include "skerry/events/internal/trigger.h"

namespace skerry::platform {

/// The maximum number of services per project.
inline constexpr std::size_t kMaxServices = 2'000;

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
  /// May hold secrets. For kGateway, they have only their targets.
  std::vector<events::internal::Trigger> triggers = {};
  /// The file with its overlays: `source.text`.
  std::string text = {};
  BrokerEntry broker = {};
  std::optional<BackupEntry> backup = {};
  ProjectSource source = {};
};

/// Parses and validates the text. INVALID_ARGUMENT has a line for each mistake, with its position and its key.
Result<ProjectFile> parse_project_file(const std::string& text);

/// A standalone server skips the sections and the platform entries that it does not use, and so needs none of their
/// secrets. kManifests checks the whole file without resolving what the pods resolve for themselves, and so leaves
/// `platform`, `gateway`, `telemetry` and the headers of triggers empty.
enum class ProjectUse : std::uint8_t { kEverything, kGateway, kCollector, kTriggers, kManifests };

struct ExaminedProject {
  /// What could be read. `gateway` is null if it has a mistake.
  ProjectFile project;
  /// Each begins with the path of its key.
  std::vector<std::string> mistakes;
};

/// Fails only if read_project_source() does.
Result<ExaminedProject> examine_project_file(const std::string& path, ProjectUse use = ProjectUse::kEverything);

/// The JSON Schema of the project file.
std::string project_file_schema();

/// Reads and parses the file. NOT_FOUND says which file is missing.
Result<ProjectFile> read_project_file(const std::string& path, ProjectUse use = ProjectUse::kEverything);

/// Parses `project.text` again, with the present contents of the files that it refers to.
Result<ProjectFile> expand_again(const ProjectFile& project, const std::string& path);

/// Replaces each kPortReference in the arguments of a command.
void insert_port(std::vector<std::string>& arguments, std::uint16_t port);

/// The path of a service's program: beside the project file, else beside this binary. NOT_FOUND names both places.
Result<std::string> find_program(const std::string& program, const std::string& project_path);

}  // namespace skerry::platform
