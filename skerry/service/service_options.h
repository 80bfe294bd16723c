// SPDX-License-Identifier: Apache-2.0
//
// What a service is told from outside, by its command line and, for each option, by an environment variable that counts
// where the option is not given.
//
//   --listen ADDR    SKERRY_LISTEN                  127.0.0.1:0: loopback, a free port
//   --advertise ADDR SKERRY_ADVERTISE               where --listen got to; needed when that is 0.0.0.0 or [::]
//   --admin ADDR     SKERRY_ADMIN                   127.0.0.1:0
//   --data DIR       SKERRY_DATA                    .skerry/{service}
//   --etcd URL       SKERRY_ETCD                    http://127.0.0.1:2379; "none": no registry
//   --etcd-user U:P  SKERRY_ETCD_USER               none
//   --otlp URL       OTEL_EXPORTER_OTLP_ENDPOINT    http://127.0.0.1:4317; "none": no export
//   --instance ID    SKERRY_INSTANCE                {service}- and eight random letters
//   --tls-cert FILE  SKERRY_TLS_CERT                with --tls-key: serves TLS; see skerry/service/tls_files.h
//   --tls-key FILE   SKERRY_TLS_KEY
//   --tls-client-ca FILE  SKERRY_TLS_CLIENT_CA      lets in clients with a certificate of these authorities alone
//   --tls-ca FILE    SKERRY_TLS_CA                  calls other services over TLS, trusting these authorities
//   --workers N      SKERRY_WORKERS                 one for each processor
//   --log-level L    SKERRY_LOG_LEVEL               info
//   --log-format F   SKERRY_LOG_FORMAT              json; "ecs": the Elastic Common Schema
//   --drain-delay D  SKERRY_DRAIN_DELAY             100ms with a registry: keeps serving this long after SIGTERM
//   --etcd-ca FILE   SKERRY_ETCD_CA                 the CA of an https registry
//   --etcd-cert FILE SKERRY_ETCD_CERT               with --etcd-key: the client certificate for the registry
//   --etcd-key FILE  SKERRY_ETCD_KEY
//   --kafka ADDRS    SKERRY_KAFKA                   127.0.0.1:9092; "none": no event broker
//   --kafka-config FILE   SKERRY_KAFKA_CONFIG       Kafka client properties; see skerry/kafka/properties.h
//   --kafka-property K=V  SKERRY_KAFKA_PROPERTIES   repeatable; overrides the file
//
// SKERRY_SERVICE_CONFIG holds the configuration's file layer as a JSON object, which `skerry dev` takes from
// `skerry.yaml`.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/base/result.h"
#include "skerry/net/address.h"
#include "skerry/service/tls_files.h"
#include "skerry/telemetry/log.h"

namespace skerry {

/// What stands for "not at all" where a URL is expected.
inline constexpr std::string_view kNone = "none";
/// The most workers that can be asked for.
inline constexpr unsigned kMaxWorkers = 1024;

/// kJson is described in skerry/telemetry/log.h; kEcs is the Elastic Common Schema.
enum class LogFormat : std::uint8_t { kJson, kEcs };

struct ServiceOptions {
  net::HostPort listen{.host = "127.0.0.1", .port = 0};
  /// What others call: the registry's address of this instance. Port 0: the port of `listen`.
  std::optional<net::HostPort> advertise;
  net::HostPort admin{.host = "127.0.0.1", .port = 0};
  std::filesystem::path data;
  /// Empty: no registry. May be a list with commas.
  std::string etcd;
  /// "name:password"; empty: the registry knows no users, or knows this one by certificate.
  std::string etcd_user;
  /// host:port of the event broker's first nodes, with commas. Empty: none.
  std::string kafka;
  /// Empty: nothing is exported.
  std::string otlp;
  std::string instance;
  TlsFiles tls;
  /// 0: one for each processor.
  unsigned workers = 0;
  telemetry::LogLevel log_level = telemetry::LogLevel::kInfo;
  std::optional<std::string> file_config;
  /// librdkafka properties for the event broker's clients. May contain secrets.
  std::map<std::string, std::string> kafka_properties = {};
  EtcdTlsFiles etcd_tls = {};
  /// How long the service keeps serving after it has become unready at a stop. Unset: 100 ms with a registry, else 0.
  std::optional<std::chrono::milliseconds> drain_delay = {};
  LogFormat log_format = LogFormat::kJson;
};

/// What the command line asked for instead of serving.
struct CommandLineAnswer {
  std::string text;
  int exit_code = 0;
};

/// Gives an environment variable, nullopt when it is not set.
using ReadEnvironment = std::function<std::optional<std::string>(const std::string&)>;

/// The environment of this process.
std::optional<std::string> process_variable(const std::string& name);

/// Reads the command line; `answer` is set for --help and --version. INVALID_ARGUMENT that names the option or the
/// variable.
Result<ServiceOptions> read_service_options(const std::string& service, int argc, const char* const* argv,
                                            const ReadEnvironment& environment,
                                            std::optional<CommandLineAnswer>& answer);

}  // namespace skerry
