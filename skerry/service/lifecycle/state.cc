// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/lifecycle/state.h"

#include <algorithm>
#include <csignal>
#include <cstring>
#include <ranges>

#include "skerry/async/blocking.h"
#include "skerry/async/crash_report.h"
#include "skerry/async/go.h"
#include "skerry/async/internal/freed_memory.h"
#include "skerry/async/internal/other_workers.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/auth/internal/service_token.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/edition.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/old_glibc.h"
#include "skerry/base/internal/quantity.h"
#include "skerry/base/internal/simulated_work.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/internal/text.h"
#include "skerry/config/internal/document_checks.h"
#include "skerry/discovery/internal/probes.h"
#include "skerry/discovery/policy_balancer.h"
#include "skerry/discovery/rest_paths.h"
#include "skerry/disk/internal/simulated_disk.h"
#include "skerry/etcd/connect.h"
#include "skerry/grpc/openapi.h"
#include "skerry/grpc/reflection.h"
#include "skerry/http/internal/error_responses.h"
#include "skerry/http/internal/guard_collector.h"
#include "skerry/http/internal/hang_up.h"
#include "skerry/http/internal/method_field.h"
#include "skerry/http/internal/screened_handler.h"
#include "skerry/http/uri.h"
#include "skerry/net/internal/certificate_watch.h"
#include "skerry/net/internal/host_network.h"
#include "skerry/net/internal/service_tls_client.h"
#include "skerry/otlp/internal/settings.h"
#include "skerry/process/internal/identity.h"
#include "skerry/process/internal/option_parsing.h"
#include "skerry/process/internal/shared_host.h"
#include "skerry/process/internal/start_progress.h"
#include "skerry/service/lifecycle/grpc_refusal.h"
#include "skerry/service/lifecycle/guest_log.h"
#include "skerry/service/lifecycle/host_tls_client.h"
#include "skerry/service/lifecycle/late_start.h"
#include "skerry/service/lifecycle/recorded_name.h"
#include "skerry/service/lifecycle/request_counts.h"
#include "skerry/service/lifecycle/start_report.h"
#include "skerry/telemetry/internal/process_logger.h"
#include "skerry/telemetry/runtime_metrics.h"

namespace skerry::internal {
namespace {

// Channels that are kept and shared. A client of a further target gets its own, without a service config.
constexpr std::size_t kMaxSharedChannels = 1024;

// Runs before main, which may open files before it creates its Service.
[[gnu::constructor]] void reserve_descriptors_before_main() { reserve_standard_descriptors(); }

[[gnu::constructor(101)]] void describe_nothing_before_main() {
  const char* value = std::getenv(kDescribeVariable);  // NOLINT(concurrency-mt-unsafe)
  if (value != nullptr && std::strcmp(value, kDescribeNothing) == 0)
    std::_Exit(std::fputs(kDescribeMark, stderr) < 0 ? 1 : 0);
}

using namespace std::chrono_literals;

// The time between deregistering and closing the listeners, so that callers' watches see the change.
constexpr auto kDefaultDrainDelay = 100ms;
// How long shutdown waits for the last spans to be exported.
constexpr auto kExportGrace = 2s;

// A library may install its own handlers whenever it is first used.
Task<> keep_reclaiming(SignalSet* signals) {
  for (;;) {
    co_await skerry::internal::pause_between_rounds(1s);
    signals->reclaim();
  }
}

// The error names the option that the address came from.
Task<net::Address> for_flag(std::string_view option, Task<net::Address> listening) {
  Result<net::Address> address = co_await std::move(listening).result();
  if (!address) co_return std::move(address).error().annotate(option);
  co_return *address;
}

// Exact paths only: a sidecar passes every other path on to its program.
bool is_health_check(const http::Request& request) {
  const std::string_view path = request.path();
  if (is_grpc_call(request)) return path == "/grpc.health.v1.Health/Check" || path == "/grpc.health.v1.Health/Watch";
  return path == "/health" || path == "/ready";
}

// Lets a caller find out that the address of a dead instance has passed to another service.
Task<http::Response> identified(Task<http::Response> handled, std::string service) {
  http::Response response = co_await std::move(handled);
  co_await response.headers.set(discovery::kServiceHeader, http::percent_encode(service));
  co_return std::move(response);
}

/// Health checks and reflection, which the platform calls without a user's credentials.
bool is_standard_method(std::string_view path) {
  return path.starts_with("/grpc.health.") || path.starts_with("/grpc.reflection.");
}

http::Handler intercepted(const Embedding& embedding, const http::Routes& routes, grpc::Server& grpc,
                          http::Handler serve) {
  return [&embedding, &routes, &grpc, serve = std::move(serve)](http::Request&& request) {
    if (is_health_check(request) || request.headers.contains("upgrade")) return serve(std::move(request));
    std::string name;
    if (const auto* called = grpc.dispatcher()->find(request.path()).definition) {
      if (called->method.kind == grpc::MethodKind::kUnary) name = called->method.path.substr(1);
    } else if (const std::optional<std::size_t> index = routes.index_of(request)) {
      name = request.method + " " + routes.names()[*index].pattern;
    }
    return name.empty() ? serve(std::move(request)) : embedding.intercept(std::move(request), std::move(name), serve);
  };
}

}  // namespace

ServiceState::ServiceState(std::string service, const std::vector<std::string>& arguments,
                           std::optional<Embedding> embedding, Service::Guest* guest)
    : signals_(guest != nullptr || (embedding && !embedding->owns_process)
                   ? nullptr
                   : std::make_unique<SignalSet>(std::initializer_list<int>{SIGINT, SIGTERM})),
      embedding_(std::move(embedding)),
      name_(std::move(service)),
      data_name_(variable("SKERRY_DATA_NAME").value_or("").empty() ? name_ : *variable("SKERRY_DATA_NAME")),
      started_(readiness_.add("started")),
      admin_(service_token_in(variable(kServiceTokenVariable)), variable(kHostAddressVariable).has_value(),
             readiness_) {
  if (signals_ != nullptr) signals_->unblock();
  net::watch_other_hosts(variable(kHostAddressVariable).value_or(""));
  read_options(arguments);
  if (Result<> known = edition::check_variable(); !known) refuse_every_mode(std::move(known).error());
  read_message_limit();
  runtime_options_.workers = options_.workers;
  runtime_options_.control_worker = !is_platform_command();
  runtime_options_.spare_workers = !is_platform_command();
  description_.guest = guest != nullptr;
  // The watchdog needs a signal.
  if (guest == nullptr) runtime_options_.stall_threshold = kStallThreshold;
  runtime_options_.on_report = [this](const std::string& text) {
    telemetry_->logger().write(telemetry::LogLevel::kWarning, "runtime report", {{"report", text}});
  };
  telemetry::TelemetryOptions telemetry{.service = otlp_.service_name.value_or(name_), .instance = options_.instance};
  telemetry.version = options_.traits.version;
  telemetry.sampling_rule = otlp_.sampling;
  telemetry.log.level = options_.log_level;
  if (guest != nullptr && guest->log) {
    telemetry.log.sink = std::make_unique<GuestLog>(std::move(guest->log));
  } else if (embedding_ && embedding_->make_log_sink) {
    telemetry.log.sink = embedding_->make_log_sink();
  } else {
    telemetry.log.sink = make_log_sink(options_.log_format, telemetry::LogTarget::kStdout);
  }
  telemetry_ = std::make_unique<telemetry::Telemetry>(otlp_.limits.applied_to(std::move(telemetry)));
  database_options_ = {
      .path = (options_.data / (data_name_ + ".db")).string(), .url = options_.database, .schema = data_name_};
  // A zone in the URL's options wins over the default.
  if (lower_case(options_.database).contains("timezone%3d")) database_options_.postgres.time_zone.clear();
  if (const std::string text = variable("SKERRY_SLOW_QUERY").value_or(""); !text.empty()) {
    const std::optional<std::chrono::milliseconds> threshold = parse_flag_duration(text);
    if (!threshold) refuse(Error::invalid_argument("SKERRY_SLOW_QUERY: expected a duration such as 100ms"));
    database_options_.slow_query_threshold = threshold.value_or(std::chrono::milliseconds(0));
  }
  if (const std::string text = variable("SKERRY_DATABASE_CONNECTIONS").value_or(""); !text.empty()) {
    const std::uint16_t connections = parse_number<std::uint16_t>(text).value_or(0);
    if (connections == 0) refuse(Error::invalid_argument("SKERRY_DATABASE_CONNECTIONS: expected 1 to 65535"));
    database_options_.postgres.max_connections = std::max<std::size_t>(connections, 1);
  }
  if (options_.shed_load) {
    const discovery::HealthCheck check = options_.traits.check.value_or(discovery::HealthCheck());
    shedder_ =
        std::make_unique<LoadShedder>(*options_.shed_load, check.kind == discovery::CheckKind::kHttp ? check.path : "",
                                      [this](http::Request&& request) { return handle(std::move(request)); });
  }
  read_internal_hosts();
  load_certificates();
  connect_registry();
  connect_configuration();
  connect_discovery();
}

ServiceState::~ServiceState() = default;

std::optional<std::string> ServiceState::variable(const std::string& name) const {
  if (!embedding_) return process_variable(name);
  const auto found = embedding_->environment.find(name);
  return found != embedding_->environment.end() ? std::optional(found->second) : std::nullopt;
}

void ServiceState::read_options(const std::vector<std::string>& arguments) {
  const ReadEnvironment environment = [this](const std::string& name) { return variable(name); };
  std::vector<const char*> argv{name_.c_str()};
  for (const std::string& argument : arguments) argv.push_back(argument.c_str());
  std::vector<std::string> others;
  Result<ServiceOptions> options =
      read_service_options(data_name_, static_cast<int>(argv.size()), argv.data(), environment, answer_, &others);
  if (options) {
    options_ = *std::move(options);
  } else {
    refuse_every_mode(std::move(options).error());
  }
  describes_ = variable(kDescribeVariable) == "1" || std::ranges::count(others, "--describe") > 0;
  if (Result<> read = slot_.read(environment, options_.data); !read) refuse(std::move(read).error());
  flags_ = Flags(std::move(others), environment);
  if (Result<otlp::Settings> settings = otlp::read_settings(options_.otlp, environment)) {
    otlp_ = *std::move(settings);
  } else {
    refuse(std::move(settings).error());
  }
  for (const auto& [name, timeout] :
       {std::pair("SKERRY_DRAIN_TIMEOUT", &drain_timeout_), {"SKERRY_START_TIMEOUT", &start_allowance_}}) {
    const std::string text = variable(name).value_or("");
    if (text.empty()) continue;
    if (const Result<std::chrono::milliseconds> given = parse_drain_delay(text)) {
      *timeout = *given;
    } else {
      refuse(Error::invalid_argument("{}: expected a duration such as 30s, at most {}m", name, kMaxDrainDelay.count()));
    }
  }
}

void ServiceState::read_message_limit() {
  const std::string text = variable("SKERRY_GRPC_MAX_MESSAGE_BYTES").value_or("");
  if (text.empty()) return;
  // Protobuf parses no message of 2 GiB or more.
  const std::int32_t bytes = parse_number<std::int32_t>(text).value_or(0);
  if (bytes <= 0)
    return refuse(Error::invalid_argument(
        "SKERRY_GRPC_MAX_MESSAGE_BYTES: expected a number of bytes below 2 GiB, such as 67108864"));
  grpc_options_.receive_message_bytes_max = static_cast<std::size_t>(bytes);
}

grpc::Server& ServiceState::grpc() {
  if (grpc_) return *grpc_;
  fixed_grpc_options_ = grpc_options_;
  return grpc_.emplace(fixed_grpc_options_);
}

void ServiceState::apply_grpc_options() {
  grpc();
  const std::size_t limit = fixed_grpc_options_.receive_message_bytes_max;
  if (grpc_options_.receive_message_bytes_max != limit ||
      grpc_options_.compression != fixed_grpc_options_.compression) {
    refuse(Error::failed_precondition(
        "grpc_options() was changed too late; change it before the first serve(), add_interceptor() or client()"));
  }
  // A unary call is one request body.
  std::uint64_t& body_limit = server_options_.max_body_bytes;
  if (body_limit == http::ServerOptions().max_body_bytes)
    body_limit = std::max<std::uint64_t>(body_limit, limit + grpc::kMessagePrefixBytes);
}

int ServiceState::report_failure(const Error& error, int exit_code, std::string_view text) const {
  if (embedding_) {
    embedding_->on_failure(error);
  } else {
    print_to(stderr, "{}: {}\n", name_, text);
  }
  return exit_code;
}

void ServiceState::refuse(Error error) {
  std::lock_guard lock(mutex_);
  if (start_hooks_done_) {
    telemetry_->logger().write(telemetry::LogLevel::kError, "setup call failed", {{"error", error.message()}});
  } else if (!refusal_) {
    refusal_ = std::move(error);
  }
}

void ServiceState::refuse_every_mode(Error error) {
  refuse(error);
  std::lock_guard lock(mutex_);
  if (!command_refusal_) command_refusal_ = std::move(error);
}

Result<> ServiceState::check_setup() {
  if (Result<> checked = flags_.check(); !checked) refuse(std::move(checked).error());
  for (const http::Routes* routes : {&routes_, &admin_.routes()}) {
    if (Result<> checked = routes->check(); !checked) refuse(std::move(checked).error());
  }
  if (Result<> guarded = routes_.check_own_guards(); !guarded) refuse(std::move(guarded).error());
  std::lock_guard lock(mutex_);
  if (refusal_) return fail(Error(*refusal_));
  // Until then, a hook may add the type that has the field.
  const bool has_all_types = start_hooks_done_ || (only_answers() && description_.complete);
  if (!has_all_types || !options_.file_config) return {};
  return config::internal::refuse_unknown_fields(*options_.file_config, config_schemas_);
}

void ServiceState::add_start_hook(Hook hook) {
  {
    std::lock_guard lock(mutex_);
    if (!start_hooks_done_) return start_hooks_.push_back(std::move(hook));
  }
  refuse(Error::failed_precondition("on_start() was called after the service had started; use background()"));
}

void ServiceState::add_stop_hook(Hook hook) {
  std::lock_guard lock(mutex_);
  stop_hooks_.push_back(std::move(hook));
}

void ServiceState::read_internal_hosts() {
  auto hosts = http::internal::InternalHosts::parse(variable(http::internal::kInternalHostsVariable).value_or(""));
  if (!hosts) return refuse(std::move(hosts).error());
  internal_hosts_ = *std::move(hosts);
  if (!is_platform_command()) boundary_.emplace(*telemetry_, internal_hosts_);
}

Result<> ServiceState::load_identity(const std::string& directory) {
  if (!options_.tls.cert.empty() || !options_.tls.ca.empty() || !options_.tls.client_ca.empty()) {
    return fail(Error::invalid_argument("{} replaces --tls-cert, --tls-ca and --tls-client-ca; remove them",
                                        kIdentityVariable));
  }
  Result<Identity> identity = internal::load_identity(directory);
  if (!identity) return fail(std::move(identity));
  server_options_.tls = identity->server;
  tls_client_ = identity->client;
  has_identity_ = true;
  return {};
}

void ServiceState::load_certificates() {
  if (const std::string rules = variable(kCallerRulesVariable).value_or(""); !rules.empty()) {
    auto callers = parse_json<std::vector<CallerRule>>(rules, {.unknown_fields = UnknownFields::kReject});
    if (!callers) return refuse(std::move(callers).error().annotate(kCallerRulesVariable));
    callers_ = *std::move(callers);
  }
  if (const std::string directory = variable(kIdentityVariable).value_or(""); !directory.empty()) {
    if (Result<> loaded = load_identity(directory); !loaded) refuse(std::move(loaded).error());
    return;
  }
  if (callers_ && options_.tls.client_ca.empty()) {
    refuse(Error::invalid_argument("{}: requires {} or --tls-client-ca", kCallerRulesVariable, kIdentityVariable));
  }
  if (Result<std::shared_ptr<net::TlsServer>> tls = make_tls_server(options_.tls)) {
    server_options_.tls = *std::move(tls);
  } else {
    refuse(std::move(tls).error());
  }
  if (Result<std::shared_ptr<net::TlsClient>> tls = make_tls_client(options_.tls)) {
    if (*tls != nullptr) tls_client_ = std::make_shared<HostTlsClient>(*std::move(tls), internal_hosts_);
  } else {
    refuse(std::move(tls).error());
  }
}

void ServiceState::connect_registry() {
  if (options_.etcd.empty()) return;
  Result<std::shared_ptr<net::TlsClient>> tls = make_etcd_tls_client(options_.etcd_tls, options_.tls);
  if (!tls) return refuse(std::move(tls).error());
  Result<std::shared_ptr<etcd::Client>> client =
      etcd::connect({.endpoints = {options_.etcd}, .tls = *std::move(tls), .user = options_.etcd_user});
  if (!client) return refuse(std::move(client).error().annotate("--etcd"));
  registry_ = *std::move(client);
}

void ServiceState::connect_configuration() {
  using config::internal::kCentreVariable;
  const std::string url = variable(kCentreVariable).value_or("");
  auto choice =
      config::internal::choose_centre(url, data_name_, [this](const std::string& name) { return variable(name); });
  if (!choice) return refuse(std::move(choice).error().annotate(url.empty() ? "SKERRY_PROFILES" : kCentreVariable));
  if (choice->centre == nullptr && registry_ == nullptr) {
    if (!url.empty()) refuse(Error::invalid_argument("{}: etcd:// needs a registry; set --etcd", kCentreVariable));
    return;
  }
  const auto count = [this] {
    const config::RequestCounts served = count_requests(telemetry_->metrics().snapshot());
    const std::uint64_t refused = runtime_settings_.refused_calls() + (shedder_ ? shedder_->refused_calls() : 0);
    return config::RequestCounts{.requests = served.requests + refused, .errors = served.errors + refused};
  };
  configuration_ =
      std::make_unique<ServiceConfiguration>(options_, *std::move(choice), registry_, instance(), count, watches_);
  if (Result<> bus = configuration_->listen_to_bus(); !bus) refuse(std::move(bus).error().annotate(kCentreVariable));
}

void ServiceState::connect_discovery() {
  auto opened = ServiceDiscovery::open(options_, registry_, *telemetry_,
                                       [this](const std::string& name) { return variable(name); });
  if (!opened) return refuse(std::move(opened).error());
  discovery_ = *std::move(opened);
  if (discovery_ != nullptr) readiness_.add("registered", registered_);
}

const std::filesystem::path& ServiceState::data_directory() {
  if (disk::internal::simulated_disk(options_.data) != nullptr) return options_.data;
  std::error_code failed;
  std::filesystem::create_directories(options_.data, failed);
  if (failed) {
    refuse_every_mode(system_error(failed.value(), fmt::format("--data: cannot create {}", options_.data.string())));
  }
  return options_.data;
}

sql::Database& ServiceState::database(MakeDatabase make, std::vector<sql::Migration> migrations,
                                      std::optional<sql::MigrationSet> files) {
  std::lock_guard lock(clients_mutex_);
  const bool is_new = database_ == nullptr;
  if (is_new) {
    database_ = make(database_options_);
    if (embedding_ && embedding_->on_database) embedding_->on_database(&database_->get());
  }
  if (server_ == nullptr) {
    if (Result<> added = database_->add_migrations(std::move(migrations), std::move(files)); !added)
      refuse_every_mode(added.error());
  } else if (is_new || !migrations.empty() || files) {
    refuse(Error::failed_precondition("database() was called too late to open or migrate it; call it before run()"));
  }
  return database_->get();
}

Task<> ServiceState::open_database() {
  if (database_ == nullptr) co_return;
  if (database_options_.url.empty() && variable(kHostAddressVariable)) {
    co_await Error::failed_precondition(
        "each host would have its own SQLite database; set platform.database to a server, or name a file in this "
        "service's SKERRY_DATABASE if that is meant");
  }
  if (database_options_.url.empty()) data_directory();
  co_await check_setup();
  Result<> connected = co_await runtime_settings_.connect(database_.get()).result();
  if (!connected) co_await std::move(connected).error().annotate("--database");
  if (embedding_ && !embedding_->owns_process) co_return co_await database_->prepare();
  co_await race(database_->prepare(), keep_reporting_start("migration", [] { return "still migrating the database"; }));
}

std::shared_ptr<http::Resolver> ServiceState::resolver(const std::string& service) {
  // Without a registry, names are resolved by DNS, as names with a port always are.
  return discovery_ != nullptr ? discovery_->resolver(watches_, service) : nullptr;
}

http::Client& ServiceState::http_client() {
  std::lock_guard lock(clients_mutex_);
  if (http_client_ == nullptr) {
    http::ClientOptions options;
    options.tls = tls_client_;
    options.resolver = resolver();
    options.balancer = std::make_shared<discovery::PolicyBalancer>(options_.traits.zone);
    // A dying instance briefly keeps accepting connections; a retry reaches another instance.
    options.retry.emplace();
    http_client_ = std::make_unique<http::Client>(std::move(options));
  }
  return *http_client_;
}

void ServiceState::prepare_calls(const std::string& service) {
  grpc();
  std::lock_guard lock(clients_mutex_);
  resolver(service);
  if (call_configs_.size() < kMaxSharedChannels) call_config(service);
}

std::shared_ptr<grpc::Channel> ServiceState::grpc_channel(std::string service, grpc::ClientInterceptors interceptors,
                                                          std::optional<discovery::SlotNumber> slot) {
  std::lock_guard lock(clients_mutex_);
  // Shared, so that a handler that asks for its client on every request does not connect on every request.
  std::pair key(slot ? service + " " + slot->text() : service, interceptors.size());
  if (const auto found = channels_.find(key); found != channels_.end()) return found->second;
  grpc::ChannelOptions options;
  options.interceptors = std::move(interceptors);
  options.receive_message_bytes_max = fixed_grpc_options_.receive_message_bytes_max;
  // An address has no identity to verify.
  if (!has_identity_ || net::internal::is_service_name(service)) options.tls = tls_client_;
  options.resolver = resolver(service);
  options.balancer = std::make_shared<discovery::PolicyBalancer>(options_.traits.zone);
  if (slot) {
    options.balancer = std::make_shared<discovery::SlotBalancer>(*slot);
    options.interceptors.emplace_back([text = slot->text()](grpc::ClientCall& call, grpc::ClientNext next) {
      (void)call.options.metadata.add(discovery::kSlotKey, text);
      return next();
    });
  }
  if (channels_.size() == kMaxSharedChannels) return grpc::Channel::create(std::move(service), std::move(options));
  options.service_config = call_config(service);
  std::shared_ptr<grpc::Channel> channel = grpc::Channel::create(std::move(service), std::move(options));
  channels_.emplace(std::move(key), channel);
  std::vector<std::weak_ptr<grpc::Channel>> listed = *listed_channels_.get();
  listed.push_back(channel);
  listed_channels_.set(std::move(listed));
  return channel;
}

Live<grpc::ServiceConfig> ServiceState::call_config(const std::string& service) {
  const auto [found, is_new] = call_configs_.try_emplace(service, grpc::ServiceConfig());
  const Live<grpc::ServiceConfig> live = found->second;
  const config::ConfigKey key{.group = "grpc", .data_id = service};
  // The target may be an address, which need not be a valid key.
  if (!is_new || !key.validate()) return live;
  const auto apply = [live](const std::optional<std::string>& document) -> Result<> {
    Result<grpc::ServiceConfig> config = document ? grpc::ServiceConfig::parse(*document) : grpc::ServiceConfig();
    if (!config) return fail(std::move(config));
    live.set(*std::move(config));
    return {};
  };
  follow_config(key, apply, {}, [service](const std::string& reason) {
    log::error("service config rejected, keeping the last valid one", {{"service", service}, {"error", reason}});
  });
  return live;
}

void ServiceState::follow_config(config::ConfigKey key, ConfigurationApply apply, std::string schema,
                                 std::function<void(const std::string&)> on_rejected) {
  if (Result<> valid = key.validate(); !valid) return refuse(std::move(valid).error().annotate("configuration key"));
  if (configuration_ == nullptr) return;
  std::function<Task<>(std::optional<std::string>)> apply_in_task(
      [apply = std::move(apply)](std::optional<std::string> document) -> Task<> { co_await apply(document); });
  Result<> followed = configuration_->follow({.key = std::move(key),
                                              .apply = std::move(apply_in_task),
                                              .schema = std::move(schema),
                                              .on_rejected = std::move(on_rejected)});
  if (!followed) refuse(std::move(followed).error());
}

const std::optional<std::string>& ServiceState::use_file_config() {
  reads_file_config_ = true;
  return options_.file_config;
}

void ServiceState::add_config_schema(std::string schema) {
  const std::lock_guard lock(mutex_);
  config_schemas_.push_back(std::move(schema));
}

http::Handler ServiceState::server_handler() {
  const auto admit = [this](http::Request&& request) {
    return shedder_ != nullptr ? shedder_->handle(std::move(request)) : handle(std::move(request));
  };
  const auto serve_request = [this, admit](http::Request&& request) {
    // The shedder, the caller rules and the runtime limits refuse requests before the routes see them.
    const http::ErrorFormat* format = routes_.error_format();
    if (format == nullptr || (!shedder_ && !callers_ && !runtime_settings_.has_limits()))
      return admit(std::move(request));
    return http::internal::handle_in_format(format, admit, std::move(request));
  };
  if (shedder_ == nullptr) return serve_request;
  return http::internal::ScreenedHandler{.screen = nullptr,
                                         .handler = serve_request,
                                         .on_arrival = std::bind_front(&LoadShedder::note_arrival, shedder_.get())};
}

Task<http::Response> ServiceState::handle(http::Request request) {
  if (callers_ && !is_health_check(request)) {
    const net::TlsInfo* tls = request.connection ? request.connection->tls.get() : nullptr;
    if (const Result<> allowed = check_caller(*callers_, tls, request.method, request.path(), request.headers);
        !allowed) {
      return is_grpc_call(request) ? grpc_refusal(allowed.error()) : http_refusal(allowed.error());
    }
  }
  if (!runtime_settings_.has_limits()) return dispatch(std::move(request));
  return runtime_settings_.handle(std::move(request),
                                  [this](http::Request&& admitted) { return dispatch(std::move(admitted)); });
}

Task<http::Response> ServiceState::dispatch(http::Request&& request) {
  if (embedding_ && embedding_->proxy && request.path() != "/health" && request.path() != "/ready") {
    if (callers_ && request.method == "POST") return proxy_post(std::move(request));
    return embedding_->proxy(std::move(request));
  }
  identity_screen_.screen(request);
  const std::string_view method = request.method;
  if (method == "GET" || method == "HEAD" || method == "OPTIONS" || is_platform_command())
    return route(std::move(request));
  return http::internal::finish_write(
      drain_timeout_, [this](http::Request&& write) { return route(std::move(write)); }, std::move(request));
}

Task<http::Response> ServiceState::proxy_post(http::Request request) {
  const auto check_as = [this, &request](std::string_view method) {
    return check_caller(*callers_, request.connection->tls.get(), method, request.path(), request.headers);
  };
  if (check_as(http::internal::kAnyMethod)) co_return co_await embedding_->proxy(std::move(request));
  std::string_view body;
  if (http::internal::body_may_name_method(request.headers)) {
    std::string bytes = co_await request.body.read_all(server_options_.max_body_bytes);
    request.body = http::Body(std::move(bytes), request.body.take_trailers());
    body = request.body.bytes();
  }
  for (const std::string& method : http::internal::methods_in_fields(request, body)) {
    if (Result<> allowed = check_as(method); !allowed)
      co_return std::move(allowed).error().annotate("the field _method");
  }
  co_return co_await embedding_->proxy(std::move(request));
}

Task<http::Response> ServiceState::route(http::Request&& request) {
  // The browser protocols are served as routes, so that middleware applies to them.
  if (is_grpc_call(request)) {
    const auto* called = placement_ != nullptr ? grpc_->dispatcher()->find_entry(request.path()) : nullptr;
    if (called == nullptr) return call_method(std::move(request));
    using enum http::internal::HandlerShape;
    return placement_->handle(called, native_grpc_, std::move(request),
                              called->definition->method.kind == grpc::MethodKind::kUnary ? kUnary : kStream);
  }
  if (request.path() == "/health") return identified(routes_.handle(std::move(request)), registered_name());
  return routes_.handle(std::move(request));
}

Task<http::Response> ServiceState::call_method(http::Request&& request) {
  if (Result<> meant = slot_.check_call(request.headers); !meant) return grpc_refusal(std::move(meant).error());
  if (!guarded_grpc_ || is_standard_method(request.path())) return grpc_->handle(std::move(request));
  if (const auto* called = grpc_->dispatcher()->find(request.path()).definition) request.route = called->method.path;
  return guarded_grpc_(std::move(request));
}

void ServiceState::place_handlers() {
  if (Runtime::current().spare_workers() == nullptr) return;
  http::internal::PlacementRules rules{.max_wait = options_.shed_load};
  rules.shed = [this](const http::Request& request) { return shedder_->shed(is_grpc_call(request), "a spare worker"); };
  rules.start_late = [this](const http::Handler& handler, http::Request&& request, std::chrono::nanoseconds waited) {
    const Result<> in_time = spend_timeout(request.headers, waited);
    if (in_time) return handler(std::move(request));
    if (shedder_ != nullptr) return shedder_->refuse(is_grpc_call(request), in_time.error());
    return is_grpc_call(request) ? grpc_refusal(in_time.error()) : http_refusal(in_time.error());
  };
  placement_ = std::make_unique<http::internal::HandlerPlacement>(std::move(rules));
  routes_.place_handlers(placement_.get());
}

std::string ServiceState::registered_name() const {
  const std::string alias = variable("SKERRY_REGISTER_AS").value_or("");
  return alias.empty() ? name_ : alias;
}

discovery::Instance ServiceState::instance() const {
  discovery::Instance entry{
      .id = options_.instance, .service = registered_name(), .address = address_, .admin_address = admin_address_};
  entry.started_at = discovery::utc_now();
  if (!rest_paths_.empty()) entry.metadata.emplace(kRestPathsKey, rest_paths_);
  if (const auto slot = slot_.number()) entry.metadata.emplace(discovery::kSlotKey, slot->text());
  entry = with_traits(std::move(entry), options_);
  if (entry.check && has_identity_) entry.check->tls = true;
  return entry;
}

void ServiceState::guard_native_grpc(const std::vector<http::Middleware>& guards) {
  const auto is_own = [](const auto& entry) { return !is_standard_method(entry.definition->method.path); };
  if (guards.empty() || std::ranges::none_of(grpc_->dispatcher()->methods(), is_own)) return;
  guarded_grpc_ = behind_guards(guards, [this](http::Request&& call) { return grpc_->handle(std::move(call)); });
}

void ServiceState::add_grpc_routes() {
  const std::size_t own = routes_.names().size();
  std::vector<http::Middleware> guards;
  http::RouteGroup methods = routes_.group("");
  methods.use(http::internal::GuardCollector{&guards});
  grpc_->add_routes(methods);
  guard_native_grpc(guards);
  for (const http::RouteName& route : routes_.names() | std::views::drop(own)) {
    // Skip the gRPC methods' own paths.
    if (grpc_->dispatcher()->find(route.pattern).definition != nullptr) continue;
    if (!rest_paths_.empty()) rest_paths_ += kRestPathsSeparator;
    rest_paths_ += route.method + " " + route.pattern;
  }
  if (rest_paths_.size() <= kMaxRestPathsBytes) return;
  telemetry_->logger().write(telemetry::LogLevel::kWarning,
                             "too many REST paths to register; set path_prefix in the gateway's routes", {});
  rest_paths_.clear();
}

int ServiceState::run() {
  const bool is_simulated = embedding_ && embedding_->take_main_task;
  const Defer ended([&] {
    if (!is_simulated) submissions_.close();
  });
  // The reader of standard output may exit first.
  if (signals_ != nullptr) std::signal(SIGPIPE, SIG_IGN);
  if (Result<> read = has_database() ? database_->read_flags(flags_) : Result<>(); !read)
    refuse_every_mode(read.error());
  // A program's own flag keeps its meaning.
  const bool is_asked = !is_platform_command() && !flags_.is_declared("--describe") &&
                        flags_.boolean({"--describe", "Print what the service uses, as JSON, and exit", ""}, false);
  if (answer_ && answer_->is_help) answer_->text += flags_.help();
  if (answer_) return print_to(stdout, "{}", answer_->text) ? answer_->exit_code : 1;
  if (has_database() && database_->has_command()) return run_migration_command();
  apply_grpc_options();
  for (const http::RouteName& own : routes_.names()) description_.routes.push_back(own.method + " " + own.pattern);
  for (const std::string& route : description_.routes) offer_work("route", route);
  for (const auto& entry : grpc_->dispatcher()->methods())
    offer_work("method", entry.definition->method.path.substr(1));
  description_.grpc_services = grpc_->dispatcher()->service_names();
  grpc_->add(grpc::health_definition(health_));
  grpc::add_reflection(*grpc_);
  add_grpc_routes();
  grpc::add_openapi(routes_, *grpc_, name_);
  if (is_asked || variable(kDescribeVariable) == "1") return describe();
  // slot() has returned a temporary directory.
  if (describes_ && slot_.is_used())
    refuse(Error::failed_precondition("--describe is reserved in a service that calls slot(); rename your own flag"));
  if (const Result<> checked = check_setup(); !checked) {
    return report_failure(checked.error(), 2, fmt::format("cannot start: {}", checked.error().message()));
  }
  server_ = std::make_unique<http::Server>(
      is_simulated ? intercepted(*embedding_, routes_, *grpc_, server_handler()) : server_handler(), server_options_);
  if (is_simulated) {
    embedding_->take_main_task([this] { return serve(); });
    return 0;
  }
  if (!embedding_ && signals_ != nullptr) report_crashes();
  const telemetry::internal::ProcessLogger for_other_threads(telemetry_->logger());
  Runtime runtime(runtime_options_);
  Result<> outcome = runtime.run([this] { return serve(); });
  return outcome ? 0 : report_failure(outcome.error(), 1, outcome.error().to_string());
}

int ServiceState::describe() {
  ProgramDescription& own = description_;
  own.name = name_;
  if (const Result<> checked = check_setup(); !checked) own.error = checked.error().message();
  own.database = has_database();
  own.migrations = has_database() && database_->has_migrations();
  own.slot = slot_.is_used();
  for (const auto& [target, config] : call_configs_) own.calls.push_back(target);
  own.pools.assign(compute_.pools.begin(), compute_.pools.end());
  own.resources.assign(compute_.resources.begin(), compute_.resources.end());
  return print_to(stdout, "{}\n", to_json(own)) && std::fflush(stdout) == 0 ? 0 : 1;
}

// Only the database is opened, so a missing broker or certificate is no obstacle.
int ServiceState::run_migration_command() {
  if (Result<> checked = flags_.check(); !checked) refuse_every_mode(checked.error());
  if (!command_refusal_ && database_options_.url.empty()) data_directory();
  if (command_refusal_)
    return report_failure(*command_refusal_, 2, fmt::format("cannot start: {}", command_refusal_->message()));
  Runtime runtime({.workers = 1});
  const Result<int> exit_code = runtime.run([this]() -> Task<int> {
    telemetry::AttachTelemetry attached(*telemetry_);
    co_return co_await race(database_->run_command(), interruption());
  });
  return exit_code ? *exit_code : report_failure(exit_code.error(), 1, exit_code.error().to_string());
}

Task<int> ServiceState::interruption() {
  if (signals_ != nullptr)
    go_named("signals", [this] { return stop_by_signal(*signals_, [this](int) { stop_.set(); }); });
  co_await stop_.wait();
  co_return Error::cancelled("interrupted; --migration-status shows what has been applied");
}

Task<> ServiceState::serve() {
  telemetry::AttachTelemetry attached(*telemetry_);
  const std::vector<telemetry::MetricCallback> metrics =
      telemetry::add_runtime_metrics(telemetry_->metrics(), Runtime::current());
  exporter_ = otlp::start_export(*telemetry_, otlp_);
  Result<> outcome =
      co_await race(run_queued(&watches_), net::internal::watch_certificates(), serve_observed()).result();
  if (outcome) {
    log::info("stopped");
  } else {
    log::error("service failed", {{"error", outcome.error().to_string()}});
  }
  if (exporter_ != nullptr) co_await exporter_->stop(kExportGrace);
  co_await std::move(outcome);
}

Task<> ServiceState::serve_observed() {
  Result<> ended = co_await with_scope([this](Scope& scope) { return start_and_stay(scope); }).result();
  const bool in_order = stop_.is_set();
  submissions_.close();
  // Runs on every path; does nothing if the server never listened.
  co_await stop_serving();
  for (std::size_t i = 0; const Hook* hook = element_at(stop_hooks_, i); ++i) {
    Result<> done = co_await (*hook)().result();
    if (!done) log::error("on_stop hook failed", {{"error", done.error().to_string()}});
  }
  co_await admin_.stop();
  if (database_ != nullptr) co_await database_->report_untold_work(options_.data);
  if (failure_) co_await std::move(*failure_);
  // A graceful shutdown cancels the scope, which is not a failure.
  if (!in_order) co_await std::move(ended);
}

Task<> ServiceState::watch_for_stop(Scope& scope) {
  co_await stop_.wait();
  // During startup there is nothing to drain.
  if (!*started_.get()) scope.cancel();
}

Task<> ServiceState::start_and_stay(Scope& scope) {
  if (signals_ != nullptr) {
    if (!is_platform_command()) scope.go(keep_reclaiming, signals_.get());
    scope.go(keep_returning_freed_memory);
    scope.go([this] {
      return stop_by_signal(*signals_, [this](int signal) {
        log::info("stopping", {{"signal", skerry::internal::signal_description(signal)}, {"change", "stop"}});
        stop_.set();
      });
    });
  }
  scope.go([this, &scope] { return watch_for_stop(scope); });
  Worker* const control = Runtime::current().control_worker();
  if (!compute_.resources.empty() || control != nullptr) {
    admin_.prepare_for_start(*telemetry_, compute_.load_time + start_allowance_);
    co_await listen_as_admin();
  }
  if (const std::string file = variable("SKERRY_NAME_FILE").value_or(""); !file.empty()) {
    Result<> same = co_await blocking([&] { return check_recorded_name(file, data_name_); }).result();
    if (!same) co_await std::move(same).error().annotate("the program registers as " + name_);
  }
  if (configuration_ != nullptr) {
    co_await runtime_settings_.follow(*configuration_, data_name_, telemetry_->logger(), database_.get(),
                                      database_options_);
  }
  co_await load_configs();
  co_await open_database();
  co_await run_start_hooks();
  if (signals_ != nullptr) signals_->reclaim();
  if (!reads_file_config_ && options_.file_config.value_or("{}") != "{}") {
    log::warning("the project file has a config section for this service, which has not called config()");
  }
  co_await listen();
  initial_background_ = background_.take();
  for (const NamedTask& task : initial_background_) run_beside(scope, task.name, task.run);
  scope.go([this] { return run_queued(&background_); });
  if (control != nullptr) scope.go_on(*control, &AdminPort::watch_workers, &admin_);
  started_.set(true);
  log::info("serving", {{"address", address_},
                        {"admin", admin_address_},
                        {"instance", options_.instance},
                        {"workers", Runtime::current().worker_count()},
                        {"change", "start"}});
  co_await stay_registered();
  co_await stop_serving();
  // A background task may be waiting for a thread that submits.
  submissions_.close();
  scope.cancel();
}

void ServiceState::run_beside(Scope& scope, std::string what, Hook task, Worker* worker) {
  scope.go_on(*worker, [this, what = std::move(what), task = std::move(task)]() -> Task<> {
    Result<> ended = co_await task().result();
    if (ended) co_return;
    const std::lock_guard lock(mutex_);
    if (!failure_) failure_ = std::move(ended).error().annotate(what);
    stop_.set();
  });
}

Task<> ServiceState::run_queued(TaskQueue* queue) {
  co_await with_scope([this, queue](Scope& scope) -> Task<> {
    for (;;) {
      for (NamedTask& task : queue->take()) run_beside(scope, std::move(task.name), std::move(task.run));
      co_await queue->wait();
    }
  });
}

Task<> ServiceState::run_start_hooks() {
  // A hook may add hooks, routes and configurations.
  for (std::size_t i = 0; const Hook* hook = element_at(start_hooks_, i); ++i) co_await (*hook)();
  // Checked first, because refuse() only logs once the hooks are done.
  co_await check_setup();
  {
    std::lock_guard lock(mutex_);
    start_hooks_done_ = true;
  }
  // All configuration types are known, so this also finds the project file's unknown fields.
  co_await check_setup();
  co_await load_configs();
}

Task<> ServiceState::load_configs() {
  if (configuration_ != nullptr) co_await configuration_->load();
}

Task<> ServiceState::listen_as_admin() {
  const net::Address wanted = co_await for_flag("--admin", net::resolve_first(options_.admin));
  const net::Address admin = co_await for_flag("--admin", admin_.listen(wanted));
  admin_address_ = admin.to_string();
  // Nobody on another machine can connect to a wildcard address.
  if (options_.advertise && !options_.advertise->is_unix() && (admin.ip() == "0.0.0.0" || admin.ip() == "::")) {
    admin_address_ = net::HostPort{options_.advertise->host, admin.port()}.to_string();
  }
}

Task<> ServiceState::listen() {
  add_health_routes(routes_, *telemetry_, readiness_);
  if (shedder_ != nullptr) shedder_->start(has_database() || !compute_.pools.empty() ? &routes_ : nullptr);
  place_handlers();
  add_call_route(admin_.routes(), grpc_->dispatcher(), listed_channels_);
  admin_.open_routes(*telemetry_);
  // A call may arrive before report_health() has run on the control worker.
  set_grpc_health(readiness_.state().ready);
  if (admin_address_.empty()) co_await listen_as_admin();
  const net::Address served =
      co_await for_flag("--listen", server_->listen(co_await net::resolve_first(options_.listen)));
  address_ = served.to_string();
  if (options_.advertise) {
    net::HostPort advertised = *options_.advertise;
    if (advertised.port == 0) advertised.port = served.port();
    address_ = advertised.to_string();
  }
}

Task<> ServiceState::stay_registered() {
  const discovery::Instance usual = instance();
  const Live<discovery::Instance> entry(with_readiness(usual));
  Result<> ended = co_await with_scope([&](Scope& scope) -> Task<> {
                     scope.go_on(worker_for_upkeep(), [&]() -> Task<> { co_await report_health(&usual, entry); });
                     if (discovery_ != nullptr) {
                       run_beside(
                           scope, "registration", [&] { return discovery_->keep_registered(entry, registered_); },
                           &worker_for_upkeep());
                     }
                     co_await stop_.wait();
                     readiness_.stop();
                     health_->stop();
                     // Deregisters the instance.
                     scope.cancel();
                   }).result();
  if (!stop_.is_set()) co_await std::move(ended);
}

// The entry stays, so that the supervisor and the collector still find the admin port. Every version of a caller knows
// the weight 0.
discovery::Instance ServiceState::with_readiness(discovery::Instance entry) {
  const auto conditions = readiness_.state().conditions;
  const auto unmet =
      std::ranges::find_if(conditions, [](const auto& one) { return !one.second && one.first != "registered"; });
  if (unmet == conditions.end() || discovery_ == nullptr) return entry;
  // A sidecar tells its callers itself why its program cannot answer.
  if (is_platform_command()) return entry;
  entry.weight = 0;
  entry.metadata[kNotReadyKey] = unmet->first;
  return entry;
}

Task<> ServiceState::report_health(const discovery::Instance* usual, Live<discovery::Instance> entry) {
  co_await readiness_.follow([&](bool ready) {
    if (discovery::Instance now = with_readiness(*usual); now != *entry.get()) entry.set(std::move(now));
    set_grpc_health(ready);
  });
}

void ServiceState::set_grpc_health(bool ready) {
  const grpc::ServingStatus status = ready ? grpc::ServingStatus::kServing : grpc::ServingStatus::kNotServing;
  for (const auto& service : grpc_->dispatcher()->service_names()) health_->set(std::string(service), status);
  health_->set(name_, status);
  health_->set("", status);
}

Task<> ServiceState::stop_serving() {
  if (std::exchange(stopped_serving_, true)) co_return;
  const std::chrono::milliseconds delay =
      options_.drain_delay.value_or(discovery_ != nullptr ? kDefaultDrainDelay : 0ms);
  if (*started_.get() && delay > 0ms) co_await sleep(delay);
  co_await server_->stop(drain_timeout_);
}

}  // namespace skerry::internal
