// SPDX-License-Identifier: Apache-2.0
//
// The command line of `skerry deploy`.
#pragma once

#include <string>
#include <vector>

namespace skerry::platform {

struct DeployOptions {
  std::string project_file;
  /// The image of each service, with {name} for its name.
  std::string image;
  /// Empty: `image` with the name "skerry".
  std::string platform_image = {};
  std::string namespace_name = "default";
  /// The Secret that holds what the project file refers to.
  std::string secret = "skerry";
  bool knative = false;
  /// The Prometheus API that KEDA queries. Empty: the embedded collector.
  std::string prometheus = {};
  /// A cert-manager Issuer for mutual TLS. Empty: a new CA.
  std::string issuer = {};
  std::string volume_size = "10Gi";
  /// NAME or NAME=VALUE, for every pod that uses the registry.
  std::vector<std::string> env = {};
  /// The directory of a Helm chart, which replaces the printed manifests.
  std::string chart = {};
  std::string chart_version = "0.1.0";
  /// Prints only the Secrets for the services' `env_file`.
  bool env_secrets = false;
  /// The keys and variables whose values only look like secrets.
  std::vector<std::string> not_secret = {};
};

}  // namespace skerry::platform
