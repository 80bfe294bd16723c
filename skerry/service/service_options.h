// SPDX-License-Identifier: Apache-2.0
//
// The command-line options of a service. Each option has an environment variable, which applies if the flag is absent.
//
//   --listen ADDR    SKERRY_LISTEN                  127.0.0.1:0: loopback, a free port
//   --advertise ADDR SKERRY_ADVERTISE               the listen address; required if that is 0.0.0.0 or [::]
//   --admin ADDR     SKERRY_ADMIN                   127.0.0.1:0
//   --data DIR       SKERRY_DATA                    .skerry/{service}
//   --etcd URL       SKERRY_ETCD                    http://127.0.0.1:2379; "none": no registry
//   --etcd-user U:P  SKERRY_ETCD_USER               none
//   --otlp URL       OTEL_EXPORTER_OTLP_ENDPOINT    http://127.0.0.1:4317; "none": no export
//   --instance ID    SKERRY_INSTANCE                {service}- and eight random characters
//   --tls-cert FILE  SKERRY_TLS_CERT                with --tls-key: serves TLS; see skerry/process/tls_files.h
//   --tls-key FILE   SKERRY_TLS_KEY
//   --tls-client-ca FILE  SKERRY_TLS_CLIENT_CA      requires client certificates signed by these CAs
//   --tls-ca FILE    SKERRY_TLS_CA                  calls other services over TLS, trusting these CAs
//   --workers N      SKERRY_WORKERS                 one per CPU, within the cgroup's quota
//   --log-level L    SKERRY_LOG_LEVEL               info
//   --log-format F   SKERRY_LOG_FORMAT              json; "ecs": the Elastic Common Schema
//   --drain-delay D  SKERRY_DRAIN_DELAY             100ms with a registry: keeps serving this long after SIGTERM
//   --etcd-ca FILE   SKERRY_ETCD_CA                 the CA of an https registry
//   --etcd-cert FILE SKERRY_ETCD_CERT               with --etcd-key: the client certificate for the registry
//   --etcd-key FILE  SKERRY_ETCD_KEY
//   --kafka ADDRS    SKERRY_KAFKA                   127.0.0.1:9092; "none": no event broker
//   --kafka-config FILE   SKERRY_KAFKA_CONFIG       Kafka client properties; see skerry/kafka/properties.h
//   --kafka-property K=V  SKERRY_KAFKA_PROPERTIES   repeatable; overrides the file
//   --database URL   SKERRY_DATABASE                {data}/{service}.db; another SQLite file, or a server's URL
//   --redis URL      SKERRY_REDIS                   none
//   --amqp URL       SKERRY_AMQP                    none: work queues use the event broker
//   --registry URL   SKERRY_REGISTRY                the etcd of --etcd; consul://, kubernetes://, dns://, file:, "none"
//   --service-version V   SKERRY_SERVICE_VERSION    this and the next five describe the instance in the registry
//   --zone NAME      SKERRY_ZONE
//   --weight N       SKERRY_WEIGHT                  1
//   --tags A,B       SKERRY_TAGS
//   --metadata K=V,K=V    SKERRY_METADATA
//   --check KIND     SKERRY_CHECK                   none; http, tcp or grpc (docs/operate/discovery.md)
//   --require-config SKERRY_REQUIRE_CONFIG          on with a registry: waits for its documents or copies of them
//   --shed-load D    SKERRY_SHED_LOAD               100ms; rejects the requests that would wait longer; or none
//
// A service with a database also has --migrate-only, --migration-status, --migration-baseline and --no-migrate; see
// docs/build/migrations.md. --describe prints what the program uses, as JSON (docs/build/services.md).
//
// These have no flag:
//
//   SKERRY_DRAIN_TIMEOUT    15s: how long the requests in flight may take after the drain delay; at most 60m
//   SKERRY_INTERNAL_HOSTS   hosts with a dot, addresses and *.DOMAIN patterns that belong to your own system
//   SKERRY_REGISTER_AS      the name in the registry, if it is not the service's
//   SKERRY_NAME_FILE        records the name of the service's data; a start under another name fails
//   SKERRY_CONFIRMED_SLOTS  lets the number of slots change to this one
//   SKERRY_EXPOSE_WAITING_EVENTS   lets an admin port that is not on loopback show and change waiting events
//
// SKERRY_SERVICE_CONFIG holds the configuration's file layer as a JSON object, which `skerry dev` takes from
// `skerry.yaml`.
//
// The drain delay may be at most 60m. An --admin address of 0.0.0.0 or [::] is registered with the host of --advertise.
// For --describe, which SKERRY_DESCRIBE=1 also selects, no hook runs and nothing is opened, except by your own code
// before run().
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/discovery/instance_traits.h"
#include "skerry/net/address.h"
#include "skerry/process/options.h"
#include "skerry/process/tls_files.h"
#include "skerry/telemetry/log.h"

namespace skerry {

/// The maximum value of --workers.
inline constexpr unsigned kMaxWorkers = 1024;

struct ServiceOptions {
  net::HostPort listen{.host = "127.0.0.1", .port = 0};
  /// The address to publish in the registry. Port 0 means the port of `listen`.
  std::optional<net::HostPort> advertise;
  net::HostPort admin{.host = "127.0.0.1", .port = 0};
  std::filesystem::path data;
  /// For the copies of the registry and of the configuration, which a start uses while their server is away.
  /// SKERRY_CACHE_DIRECTORY, or else `data`.
  std::filesystem::path cache_directory;
  /// Comma-separated registry URLs. Empty: no registry.
  std::string etcd;
  /// "name:password". Empty if the registry has no authentication or identifies clients by certificate.
  std::string etcd_user;
  /// Comma-separated host:port of the bootstrap brokers. Empty: no event broker.
  std::string kafka;
  /// The collector's URL. Empty: nothing is exported.
  std::string otlp;
  std::string instance;
  TlsFiles tls;
  /// As in RuntimeOptions.
  unsigned workers = 0;
  telemetry::LogLevel log_level = telemetry::LogLevel::kInfo;
  /// The value of SKERRY_SERVICE_CONFIG.
  std::optional<std::string> file_config;
  /// librdkafka properties for the event broker's clients. May contain secrets.
  std::map<std::string, std::string> kafka_properties = {};
  EtcdTlsFiles etcd_tls = {};
  /// How long to keep serving at shutdown after /ready starts to fail. Default: 100 ms with a registry, otherwise 0.
  std::optional<std::chrono::milliseconds> drain_delay = {};
  LogFormat log_format = LogFormat::kJson;
  /// An SQLite file or a server's URL. Empty: a file in `data`. This and the next two URLs may contain passwords.
  std::string database = {};
  /// Empty: no Redis.
  std::string redis = {};
  /// Empty: no RabbitMQ.
  std::string amqp = {};
  /// The URL of the registry of instances. Empty: the one in `etcd`. "none": no registry, even with an etcd.
  std::string registry = {};
  discovery::InstanceTraits traits = {};
  /// Whether startup waits until each document, or its absence, is known from the registry or from a copy.
  bool require_config = false;
  /// How long requests may wait for a worker or the database before further ones are rejected. Empty: no limit. While
  /// workers are the limit, requests for any route are rejected. The wait for the database or a pool has a limit for
  /// each route, so routes that need neither go on. A queue always has room for 16 requests, so slow handlers can make
  /// them wait for longer than this. A rejection costs about as much as the cheapest request, so shedding helps little
  /// if the handlers do next to nothing. The probes, /metrics, the path of --check and the admin port are never
  /// rejected.
  std::optional<std::chrono::milliseconds> shed_load = {};
};

/// The output of --help or --version, which the program prints instead of serving.
struct CommandLineAnswer {
  std::string text;
  int exit_code = 0;
  bool is_help = false;
};

/// Parses the command line and the environment. Sets `answer` for --help and --version. Fails with INVALID_ARGUMENT
/// that names the invalid option or variable. Unknown arguments go to `others`, and are an error if that is null.
Result<ServiceOptions> read_service_options(const std::string& service, int argc, const char* const* argv,
                                            const ReadEnvironment& environment,
                                            std::optional<CommandLineAnswer>& answer,
                                            std::vector<std::string>* others = nullptr);

}  // namespace skerry
