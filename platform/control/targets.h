// SPDX-License-Identifier: Apache-2.0
//
// Finds the broker and the registry for `skerry ctl`: from the command line or the environment, or else from the
// DATA/endpoints.json that `skerry dev` wrote.
#pragma once

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/discovery/registry.h"
#include "skerry/etcd/client.h"
#include "skerry/http/headers.h"
#include "skerry/kafka/properties.h"

namespace skerry::platform {

/// Options common to all `skerry ctl` commands.
struct CtlOptions {
  /// The directory passed to `skerry dev --data`.
  std::filesystem::path data = ".skerry";
  /// Comma-separated host:port list. If empty, read from endpoints.json.
  std::string kafka;
  /// The registry URL. If empty, read from endpoints.json.
  std::string etcd;
  /// Print JSON output.
  bool json = false;
  /// PEM files for the registry: its CA, and the client certificate and key. Empty: not used.
  std::string etcd_ca = {};
  std::string etcd_cert = {};
  std::string etcd_key = {};
  /// A file of Kafka client properties. Empty: none.
  std::string kafka_config = {};
  /// KEY=VALUE entries that override the properties in `kafka_config`.
  std::vector<std::string> kafka_properties = {};
  /// The URL of the registry of instances. If this and `etcd` are empty, read from endpoints.json.
  std::string registry = {};
};

/// Returns --data, or else the data directory of the platform that belongs to the current directory.
Result<std::filesystem::path> data_directory_of(const CtlOptions& options);

/// Returns the broker address. Errors: NOT_FOUND, with a hint, if the option is unset and no platform is running;
/// INVALID_ARGUMENT for "none", which means no broker.
Result<std::string> broker_of(const CtlOptions& options);

/// Returns the client properties, with the login that the broker of `skerry run` asks for. Blocks.
Result<skerry::kafka::Properties> broker_properties_of(const CtlOptions& options);

/// For the admin listeners of services: SKERRY_SERVICE_TOKEN, or else the token of `skerry run`. May be empty.
std::string service_token_of(const CtlOptions& options);

/// Returns `admin`, or else the admin listener of `skerry dev`. Errors: as for broker_of.
Result<std::string> gateway_admin_of(const CtlOptions& options, const std::string& admin);

/// Returns the URL of the collector's query port without a final slash: `collector`, or else that of `skerry dev`.
/// Errors: as for broker_of.
Result<std::string> collector_of(const CtlOptions& options, const std::string& collector);

/// The dashboard's token, which `skerry run` also wants at its other ports. Empty if the user has given the `address`
/// of the port, which may be another platform's.
std::string shared_token(const CtlOptions& options, const std::string& address);

/// The headers for the collector's query port: the token in SKERRY_QUERY_TOKEN, or else shared_token().
http::Headers collector_headers(const CtlOptions& options, const std::string& collector);

struct DashboardTarget {
  /// Without a final slash.
  std::string url;
  /// SKERRY_DASHBOARD_TOKEN, or else the token that `skerry dev` generated. May be empty.
  std::string token;
};

/// Returns `dashboard`, or else SKERRY_DASHBOARD, or else the dashboard of `skerry dev`. Errors: as for broker_of.
Result<DashboardTarget> dashboard_of(const CtlOptions& options, const std::string& dashboard);

/// If neither a centre nor etcd is named, sets `centre` to that of `skerry dev`. Errors: as for broker_of.
Result<> find_config_centre(CtlOptions& options, std::string& centre);

/// Returns a registry client. Errors: as for broker_of, and INVALID_ARGUMENT for an invalid address.
Result<std::shared_ptr<skerry::etcd::Client>> registry_of(const CtlOptions& options);

/// Returns the registry of instances, which is the one in etcd unless another is named. Errors: as for registry_of.
Result<std::shared_ptr<discovery::Registry>> instance_registry_of(const CtlOptions& options);

}  // namespace skerry::platform
