// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/service_options.h"

#include <CLI/CLI.hpp>

#include <algorithm>
#include <charconv>
#include <span>
#include <vector>

#include "skerry/base/ids.h"
#include "skerry/base/internal/quantity.h"
#include "skerry/base/version.h"
#include "skerry/config/internal/centre_url.h"
#include "skerry/kafka/properties.h"
#include "skerry/process/internal/option_parsing.h"
#include "skerry/service/internal/flags.h"

namespace skerry {

namespace {

// The options as text, before they are checked.
struct OptionTexts {
  std::string listen = "127.0.0.1:0";
  std::string advertise;
  std::string admin = "127.0.0.1:0";
  std::string data;
  std::string cache_directory;
  std::string etcd = "http://127.0.0.1:2379";
  std::string etcd_user;
  std::string kafka = "127.0.0.1:9092";
  std::string otlp = "http://127.0.0.1:4317";
  std::string instance;
  std::string tls_cert;
  std::string tls_key;
  std::string tls_client_ca;
  std::string tls_ca;
  std::string workers = "0";
  std::string log_level = "info";
  std::string log_format = "json";
  std::string drain_delay;
  std::string etcd_ca;
  std::string etcd_cert;
  std::string etcd_key;
  std::string kafka_config;
  std::string database;
  std::string redis;
  std::string amqp;
  std::string registry;
  std::string version;
  std::string zone;
  std::string weight;
  std::string tags;
  std::string metadata;
  std::string check;
  std::vector<std::string> kafka_properties;
  std::string require_config;
  std::string config_centre;
  std::string shed_load = "100ms";
};

struct OptionName {
  const char* flag;
  const char* variable;
  const char* help;
  std::string OptionTexts::* text;
};

constexpr OptionName kOptions[] = {
    {"--listen", "SKERRY_LISTEN", "Address for HTTP and gRPC; port 0 picks a free port", &OptionTexts::listen},
    {"--advertise", "SKERRY_ADVERTISE", "Address to publish in the registry; default: the listen address",
     &OptionTexts::advertise},
    {"--admin", "SKERRY_ADMIN", "Address for /metrics, /health, /ready and /debug", &OptionTexts::admin},
    {"--data", "SKERRY_DATA", "Directory for persistent data", &OptionTexts::data},
    {"--etcd", "SKERRY_ETCD", "URL of the registry, or 'none'", &OptionTexts::etcd},
    {"--etcd-user", "SKERRY_ETCD_USER",
     "name:password for the registry; prefer the variable, since other users can see flags", &OptionTexts::etcd_user},
    {"--etcd-ca", "SKERRY_ETCD_CA", "CA certificates (PEM) of an https registry", &OptionTexts::etcd_ca},
    {"--etcd-cert", "SKERRY_ETCD_CERT", "Client certificate (PEM) for the registry", &OptionTexts::etcd_cert},
    {"--etcd-key", "SKERRY_ETCD_KEY", "Private key (PEM) of --etcd-cert", &OptionTexts::etcd_key},
    {"--kafka", "SKERRY_KAFKA", "Comma-separated host:port of the event brokers, or 'none'", &OptionTexts::kafka},
    {"--otlp", "OTEL_EXPORTER_OTLP_ENDPOINT", "URL of the trace collector, or 'none'", &OptionTexts::otlp},
    {"--instance", "SKERRY_INSTANCE", "Id of this instance in the registry", &OptionTexts::instance},
    {"--tls-cert", "SKERRY_TLS_CERT", "Certificate chain (PEM) for serving TLS, leaf first", &OptionTexts::tls_cert},
    {"--tls-key", "SKERRY_TLS_KEY", "Unencrypted private key (PEM) of --tls-cert", &OptionTexts::tls_key},
    {"--tls-client-ca", "SKERRY_TLS_CLIENT_CA", "Require client certificates signed by these CAs (PEM)",
     &OptionTexts::tls_client_ca},
    {"--tls-ca", "SKERRY_TLS_CA", "Call services over TLS, trusting these CAs (PEM)", &OptionTexts::tls_ca},
    {"--workers", "SKERRY_WORKERS", "Number of worker threads; 0 means one per CPU, within the cgroup's quota",
     &OptionTexts::workers},
    {"--log-level", "SKERRY_LOG_LEVEL", "debug, info, warning or error", &OptionTexts::log_level},
    {"--log-format", "SKERRY_LOG_FORMAT", "json, or ecs for the Elastic Common Schema", &OptionTexts::log_format},
    {"--drain-delay", "SKERRY_DRAIN_DELAY", "How long to keep serving after SIGTERM while /ready fails, such as 5s",
     &OptionTexts::drain_delay},
    {"--kafka-config", "SKERRY_KAFKA_CONFIG", "File of Kafka client properties", &OptionTexts::kafka_config},
    {"--database", "SKERRY_DATABASE", "SQLite file, postgres:// or mysql:// URL; default: a file in the data directory",
     &OptionTexts::database},
    {"--redis", "SKERRY_REDIS", "URL of Redis, or 'none'", &OptionTexts::redis},
    {"--amqp", "SKERRY_AMQP", "URL of RabbitMQ for work queues, or 'none'", &OptionTexts::amqp},
    {"--registry", "SKERRY_REGISTRY", "URL of a registry of instances other than --etcd, such as consul://HOST:PORT",
     &OptionTexts::registry},
    {"--service-version", "SKERRY_SERVICE_VERSION", "Version of this service, for the registry and telemetry",
     &OptionTexts::version},
    {"--zone", "SKERRY_ZONE", "Zone of this instance", &OptionTexts::zone},
    {"--weight", "SKERRY_WEIGHT", "Share of the calls, from 0 to 1000; default: 1", &OptionTexts::weight},
    {"--tags", "SKERRY_TAGS", "Comma-separated tags of this instance", &OptionTexts::tags},
    {"--metadata", "SKERRY_METADATA", "NAME=VALUE,NAME=VALUE or a JSON object for the registry",
     &OptionTexts::metadata},
    {"--check", "SKERRY_CHECK", "Health check of this instance: http, http:/PATH, tcp or grpc", &OptionTexts::check},
    {"--shed-load", "SKERRY_SHED_LOAD",
     "Reject requests that would wait longer than this for a worker or the database; or 'none'",
     &OptionTexts::shed_load},
};

Result<net::HostPort> address_option(std::string_view option, const std::string& text) {
  Result<net::HostPort> address = net::HostPort::parse(text);
  if (!address) return fail(std::move(address).error().annotate(option));
  return address;
}

Result<unsigned> workers_option(const std::string& text) {
  unsigned number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size() || number > kMaxWorkers) {
    return fail(Error::invalid_argument("--workers: expected a number from 0 to {}", kMaxWorkers));
  }
  return number;
}

Result<bool> require_config_option(const OptionTexts& texts) {
  const bool has_centre = texts.etcd != kNone || config::internal::is_other_centre(texts.config_centre);
  const std::string_view text = texts.require_config;
  if (text.empty()) return has_centre;
  if (text == "false" || text == "0") return false;
  if (text != "true" && text != "1") {
    return fail(Error::invalid_argument("--require-config: expected true or false"));
  }
  if (!has_centre) return fail(Error::invalid_argument("--require-config: needs a registry; set --etcd"));
  return true;
}

Result<std::optional<std::chrono::milliseconds>> shed_load_option(const std::string& text) {
  if (text.empty() || text == kNone) return std::nullopt;
  const auto target = parse_flag_duration(text, std::chrono::minutes(1));
  if (target && target->count() > 0) return target;
  return fail(Error::invalid_argument("--shed-load: expected a duration from 1ms to 1m, or none"));
}

bool is_wildcard(std::string_view host) { return host == "0.0.0.0" || host == "::"; }

std::string url_option(const std::string& text) { return text == kNone ? std::string() : text; }

// Knative sets these variables, routes requests to the port and counts them, so the instance must not register its own
// address. Nothing else listens on the pod's loopback interface. Whoever chooses the address keeps the usual defaults.
OptionTexts default_texts(std::span<const char* const> arguments, const ReadEnvironment& environment) {
  OptionTexts texts;
  const auto is_listen = [](std::string_view word) { return word == "--listen" || word.starts_with("--listen="); };
  if (std::ranges::any_of(arguments, is_listen) || !environment("SKERRY_LISTEN").value_or("").empty()) return texts;
  const std::string port = environment("PORT").value_or("");
  const std::string service = environment("K_SERVICE").value_or("");
  if (port.empty() || service.empty()) return texts;
  texts.listen = "0.0.0.0:" + port;
  texts.advertise = service + ":0";
  texts.etcd = texts.kafka = texts.otlp = texts.registry = kNone;
  texts.version = environment("K_REVISION").value_or("");
  return texts;
}

Result<ServiceOptions> check(const std::string& service, const OptionTexts& texts) {
  ServiceOptions options;
  Result<net::HostPort> listen = address_option("--listen", texts.listen);
  if (!listen) return fail(std::move(listen));
  Result<net::HostPort> admin = address_option("--admin", texts.admin);
  if (!admin) return fail(std::move(admin));
  Result<unsigned> workers = workers_option(texts.workers);
  if (!workers) return fail(std::move(workers));
  const std::optional<telemetry::LogLevel> level = telemetry::parse_log_level(texts.log_level);
  if (!level) {
    return fail(Error::invalid_argument("--log-level: expected debug, info, warning or error"));
  }
  Result<LogFormat> format = parse_log_format(texts.log_format);
  if (!format) return fail(std::move(format));
  if (!texts.drain_delay.empty()) {
    Result<std::chrono::milliseconds> delay = parse_drain_delay(texts.drain_delay);
    if (!delay) return fail(std::move(delay));
    options.drain_delay = *delay;
  }
  if (!texts.advertise.empty()) {
    Result<net::HostPort> advertise = address_option("--advertise", texts.advertise);
    if (!advertise) return fail(std::move(advertise));
    options.advertise = *std::move(advertise);
  }
  if (is_wildcard(listen->host) && !options.advertise) {
    return fail(
        Error::invalid_argument("--listen {}: a wildcard address requires --advertise HOST:PORT", texts.listen));
  }
  options.listen = *std::move(listen);
  options.admin = *std::move(admin);
  options.data = texts.data.empty() ? std::filesystem::path(".skerry") / service : std::filesystem::path(texts.data);
  options.cache_directory = texts.cache_directory.empty() ? options.data : std::filesystem::path(texts.cache_directory);
  options.etcd = url_option(texts.etcd);
  options.etcd_user = texts.etcd_user;
  options.kafka = url_option(texts.kafka);
  options.database = texts.database;
  options.redis = url_option(texts.redis);
  options.amqp = url_option(texts.amqp);
  options.otlp = url_option(texts.otlp);
  options.instance = texts.instance.empty() ? service + "-" + random_id().substr(0, 8) : texts.instance;
  options.tls = {.cert = texts.tls_cert, .key = texts.tls_key, .client_ca = texts.tls_client_ca, .ca = texts.tls_ca};
  options.workers = *workers;
  options.log_level = *level;
  options.log_format = *format;
  const Result<bool> is_required = require_config_option(texts);
  if (!is_required) return fail(is_required.error());
  options.require_config = *is_required;
  const auto shed_load = shed_load_option(texts.shed_load);
  if (!shed_load) return fail(shed_load.error());
  options.shed_load = *shed_load;
  options.etcd_tls = {.ca = texts.etcd_ca, .cert = texts.etcd_cert, .key = texts.etcd_key};
  return options;
}

}  // namespace

bool internal::is_standard_option(std::string_view flag) {
  return flag == "--help" || flag == "--version" || flag == "--kafka-property" || flag == "--require-config" ||
         std::ranges::any_of(kOptions, [&](const OptionName& option) { return option.flag == flag; });
}

Result<ServiceOptions> read_service_options(const std::string& service, int argc, const char* const* argv,
                                            const ReadEnvironment& environment,
                                            std::optional<CommandLineAnswer>& answer,
                                            std::vector<std::string>* others) {
  OptionTexts texts = default_texts({argv, static_cast<std::size_t>(argc)}, environment);
  // The sidecar sets its own default through the variable.
  if (const auto workers = environment("SKERRY_WORKERS"); workers && !workers->empty()) texts.workers = *workers;
  CLI::App parser("The service '" + service + "'", service);
  parser.set_version_flag("--version", std::string(kVersion));
  for (const OptionName& option : kOptions) {
    // The default is captured first: --help must not print a password or key from the environment.
    parser.add_option(option.flag, texts.*option.text, std::string(option.help) + " [" + option.variable + "]")
        ->capture_default_str();
    if (std::optional<std::string> value = environment(option.variable); value && !value->empty()) {
      texts.*option.text = *value;
    }
  }
  parser
      .add_option("--kafka-property", texts.kafka_properties,
                  "A Kafka client property as KEY=VALUE; repeatable [SKERRY_KAFKA_PROPERTIES]")
      ->allow_extra_args(false);
  texts.cache_directory = environment("SKERRY_CACHE_DIRECTORY").value_or("");
  texts.config_centre = environment(config::internal::kCentreVariable).value_or("");
  texts.require_config = environment("SKERRY_REQUIRE_CONFIG").value_or("");
  parser.add_flag(
      "--require-config{true}", texts.require_config,
      "With a registry, the start waits for the configuration unless this is false [SKERRY_REQUIRE_CONFIG]");
  parser.allow_extras(others != nullptr);
  try {
    parser.parse(argc, argv);
    if (others != nullptr) *others = parser.remaining();
  } catch (const CLI::CallForHelp&) {
    answer = CommandLineAnswer{.text = parser.help(), .exit_code = 0, .is_help = true};
  } catch (const CLI::CallForVersion&) {
    answer = CommandLineAnswer{.text = std::string(kVersion) + "\n", .exit_code = 0};
  } catch (const CLI::ParseError& error) {
    return fail(Error::invalid_argument("{} (see --help)", error.what()));
  }
  Result<ServiceOptions> options = check(service, texts);
  if (!options || answer) return options;
  Result<discovery::InstanceTraits> traits =
      discovery::parse_traits({texts.version, texts.zone, texts.weight, texts.tags, texts.metadata, texts.check});
  if (!traits) return fail(std::move(traits));
  options->traits = *std::move(traits);
  options->registry = texts.registry;
  options->file_config = environment("SKERRY_SERVICE_CONFIG");
  Result<kafka::Properties> properties = kafka::load_properties(
      {.file = texts.kafka_config, .assignments = texts.kafka_properties, .environment = environment});
  if (!properties) return fail(std::move(properties));
  options->kafka_properties = *std::move(properties);
  return options;
}

}  // namespace skerry
