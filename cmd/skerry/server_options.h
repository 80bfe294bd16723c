// SPDX-License-Identifier: Apache-2.0
//
// The flags that several commands share.
#pragma once

#include <CLI/CLI.hpp>

#include <cstdlib>
#include <string>

#include "platform/settings/project_source.h"
#include "platform/standalone/server_command.h"

namespace skerry::cmd {

/// Exit code for usage errors.
inline constexpr int kWrongUse = 2;

inline void add_server_options(CLI::App& command, platform::ServerCommand& options, const std::string& listen,
                               const std::string& data) {
  options.listen = listen;
  options.data = data;
  command.add_option("--listen", options.listen, "Address to listen on; port 0 picks a free port")
      ->capture_default_str();
  if (!data.empty()) command.add_option("--data", options.data, "Data directory")->capture_default_str();
  command.add_option("--admin", options.admin, "Address for /metrics, /health, /ready and /debug")
      ->capture_default_str();
  command.add_option("--tls-cert", options.tls.cert, "Certificate chain (PEM) for serving TLS, leaf first")
      ->envname("SKERRY_TLS_CERT");
  command.add_option("--tls-key", options.tls.key, "Unencrypted private key (PEM) of --tls-cert")
      ->envname("SKERRY_TLS_KEY");
  command.add_option("--tls-client-ca", options.tls.client_ca, "Require client certificates signed by these CAs (PEM)")
      ->envname("SKERRY_TLS_CLIENT_CA");
  command
      .add_option("--drain-delay", options.drain_delay,
                  "How long to keep serving after SIGTERM while /ready fails, such as 5s")
      ->envname("SKERRY_DRAIN_DELAY")
      ->capture_default_str();
  command.add_option("--log-format", options.log_format, "json, or ecs for the Elastic Common Schema")
      ->envname("SKERRY_LOG_FORMAT")
      ->capture_default_str();
}

inline void add_registry_option(CLI::App& command, std::string& url) {
  command.add_option("--registry", url, "URL of a registry of instances other than etcd; default: platform.registry")
      ->envname("SKERRY_REGISTRY");
}

inline void add_etcd_tls_options(CLI::App& command, std::string& ca, std::string& cert, std::string& key) {
  command.add_option("--etcd-ca", ca, "CA certificates (PEM) of an https registry")->envname("SKERRY_ETCD_CA");
  command.add_option("--etcd-cert", cert, "Client certificate (PEM) for the registry")->envname("SKERRY_ETCD_CERT");
  command.add_option("--etcd-key", key, "Private key (PEM) of --etcd-cert")->envname("SKERRY_ETCD_KEY");
}

/// Every reader of the project file takes the overlays from the variable, including a gateway that reloads it.
inline void add_overlay_option(CLI::App& command) {
  const auto choose = [](const std::string& names) {
    ::setenv(platform::kOverlayVariable, names.c_str(), 1);  // NOLINT(concurrency-mt-unsafe): no threads yet
  };
  command
      .add_option_function<std::string>("--overlay", choose,
                                        "Merge skerry.NAME.yaml, or the file at this path, into FILE; repeatable")
      ->envname(platform::kOverlayVariable)
      ->join(',');
}

}  // namespace skerry::cmd
