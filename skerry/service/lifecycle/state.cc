// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/lifecycle/state.h"

#include <csignal>
#include <ranges>

#include "skerry/async/crash_report.h"
#include "skerry/async/timeout.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/discovery/balancer.h"
#include "skerry/discovery/resolver.h"
#include "skerry/discovery/rest_paths.h"
#include "skerry/etcd/connect.h"
#include "skerry/grpc/content_type.h"
#include "skerry/grpc/openapi.h"
#include "skerry/grpc/reflection.h"
#include "skerry/process/internal/option_parsing.h"

namespace skerry::internal {
namespace {

// How long the first call to a service waits for the registry's list of instances.
constexpr std::chrono::seconds kFirstListingTimeout{5};
// Channels that are kept and shared. A client of a further target gets its own, without a service config.
constexpr std::size_t kMaxSharedChannels = 1024;
// Registry watches for configuration, service configs included.
constexpr std::size_t kMaxConfigWatches = 4096;

// Runs before main, which may open files before it creates its Service.
[[gnu::constructor]] void reserve_descriptors_before_main() { reserve_standard_descriptors(); }

// Does not report a service as having no instances while the registry is still being listed for the first time.
class ListingResolver final : public http::Resolver {
 public:
  explicit ListingResolver(std::shared_ptr<discovery::Directory> directory)
      : directory_(std::move(directory)), resolver_(directory_) {}

  Task<Live<http::Endpoints>> resolve(std::string authority) override {
    Live<http::Endpoints> found = co_await resolver_.resolve(std::move(authority));
    // After a timeout the list stays empty until the registry answers.
    if (found.get()->empty()) (void)co_await with_timeout(kFirstListingTimeout, directory_->ready()).result();
    co_return found;
  }

 private:
  const std::shared_ptr<discovery::Directory> directory_;
  discovery::RegistryResolver resolver_;
};

}  // namespace

ServiceState::ServiceState(std::string service, int argc, char** argv)
    : signals_({SIGINT, SIGTERM}),
      name_(std::move(service)),
      started_(readiness_.add("started")),
      admin_server_(admin_routes_.handler()) {
  Result<ServiceOptions> options = read_service_options(name_, argc, argv, process_variable, answer_);
  if (options) {
    options_ = *std::move(options);
  } else {
    refuse(std::move(options).error());
  }
  if (Result<otlp::Settings> settings = otlp::read_settings(options_.otlp, process_variable)) {
    otlp_ = *std::move(settings);
  } else {
    refuse(std::move(settings).error());
  }
  telemetry::TelemetryOptions telemetry{.service = otlp_.service_name.value_or(name_), .instance = options_.instance};
  telemetry.log.level = options_.log_level;
  telemetry.log.sink = make_log_sink(options_.log_format, telemetry::LogTarget::kStdout);
  telemetry_ = std::make_unique<telemetry::Telemetry>(std::move(telemetry));
  load_certificates();
  connect_registry();
}

ServiceState::~ServiceState() = default;

void ServiceState::refuse(Error error) {
  std::lock_guard lock(mutex_);
  if (start_hooks_done_) {
    telemetry_->logger().write(telemetry::LogLevel::kError, "setup call failed", {{"error", error.message()}});
  } else if (!refusal_) {
    refusal_ = std::move(error);
  }
}

Result<> ServiceState::check_setup() {
  for (const http::Routes* routes : {&routes_, &admin_routes_}) {
    if (Result<> checked = routes->check(); !checked) refuse(std::move(checked).error());
  }
  std::lock_guard lock(mutex_);
  if (refusal_) return fail(Error(*refusal_));
  return {};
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

void ServiceState::load_certificates() {
  if (Result<std::shared_ptr<net::TlsServer>> tls = make_tls_server(options_.tls)) {
    server_options_.tls = *std::move(tls);
  } else {
    refuse(std::move(tls).error());
  }
  if (Result<std::shared_ptr<net::TlsClient>> tls = make_tls_client(options_.tls)) {
    tls_client_ = *std::move(tls);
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
  // Only the first registration counts: a registry outage must not take every healthy instance out of rotation.
  const Live<bool> registered = readiness_.add("registered");
  discovery::RegistrarOptions registration;
  registration.on_state = [telemetry = telemetry_.get(), url = options_.etcd, registered](const Result<>& state) {
    if (state) {
      registered.set(true);
      telemetry->logger().write(telemetry::LogLevel::kInfo, "registered", {{"registry", url}});
    } else {
      telemetry->logger().write(telemetry::LogLevel::kWarning, "not registered",
                                {{"registry", url}, {"error", state.error().message()}});
    }
  };
  registrar_ = std::make_unique<discovery::Registrar>(registry_, std::move(registration));
}

const std::filesystem::path& ServiceState::data_directory() {
  std::error_code failed;
  std::filesystem::create_directories(options_.data, failed);
  if (failed) {
    refuse(system_error(failed.value(), fmt::format("--data: cannot create {}", options_.data.string())));
  }
  return options_.data;
}

std::shared_ptr<http::Resolver> ServiceState::resolver() {
  // Without a registry, names are resolved by DNS, as names with a port always are.
  if (registry_ == nullptr || resolver_ != nullptr) return resolver_;
  discovery::DirectoryOptions options;
  options.on_warning = [telemetry = telemetry_.get()](const std::string& warning) {
    telemetry->logger().write(telemetry::LogLevel::kWarning, "registry entry ignored", {{"reason", warning}});
  };
  auto directory = std::make_shared<discovery::Directory>(registry_, std::move(options));
  watches_.push({"discovery", [directory] { return directory->run(); }});
  resolver_ = std::make_shared<ListingResolver>(std::move(directory));
  return resolver_;
}

http::Client& ServiceState::http_client() {
  std::lock_guard lock(clients_mutex_);
  if (http_client_ == nullptr) {
    http::ClientOptions options;
    options.tls = tls_client_;
    options.resolver = resolver();
    options.balancer = std::make_shared<discovery::PowerOfTwoBalancer>();
    // A dying instance briefly keeps accepting connections; a retry reaches another instance.
    options.retry.emplace();
    http_client_ = std::make_unique<http::Client>(std::move(options));
  }
  return *http_client_;
}

std::shared_ptr<grpc::Channel> ServiceState::grpc_channel(std::string service, grpc::ClientInterceptors interceptors) {
  std::lock_guard lock(clients_mutex_);
  // Shared, so that a handler that asks for its client on every request does not connect on every request.
  std::pair key(service, interceptors.size());
  if (const auto found = channels_.find(key); found != channels_.end()) return found->second;
  grpc::ChannelOptions options;
  options.interceptors = std::move(interceptors);
  options.tls = tls_client_;
  options.resolver = resolver();
  options.balancer = std::make_shared<discovery::PowerOfTwoBalancer>();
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
  follow_config(key, [this, service, live](const std::optional<std::string>& document) -> Result<> {
    Result<grpc::ServiceConfig> config = document ? grpc::ServiceConfig::parse(*document) : grpc::ServiceConfig();
    if (config) {
      live.set(*std::move(config));
      return {};
    }
    telemetry_->logger().write(telemetry::LogLevel::kError, "service config rejected, keeping the last valid one",
                               {{"service", service}, {"error", config.error().message()}});
    return fail(std::move(config));
  });
  return live;
}

void ServiceState::follow_config(config::ConfigKey key, ConfigurationApply apply) {
  if (Result<> valid = key.validate(); !valid) return refuse(std::move(valid).error().annotate("configuration key"));
  if (registry_ == nullptr) return;
  std::unique_lock lock(mutex_);
  if (configs_.size() == kMaxConfigWatches) {
    lock.unlock();
    return refuse(Error::resource_exhausted("more than {} configurations; call config() once and keep the result",
                                            kMaxConfigWatches));
  }
  // The configuration logs a rejected document itself and keeps its last valid value.
  config::RegistrySource& source = configs_.emplace_back(
      registry_, std::move(key),
      [apply = std::move(apply)](const std::optional<std::string>& document) { (void)apply(document); });
  watches_.push({"configuration", [&source] { return source.run(); }});
}

Task<http::Response> ServiceState::handle(http::Request request) {
  // The browser protocols are served as routes, so that middleware applies to them.
  const std::string_view content_type = request.headers.get("content-type").value_or("");
  if (grpc::parse_content_type(content_type).protocol == grpc::Protocol::kGrpc) return grpc_.handle(std::move(request));
  return routes_.handle(std::move(request));
}

discovery::Instance ServiceState::instance() const {
  discovery::Instance entry{
      .id = options_.instance, .service = name_, .address = address_, .admin_address = admin_address_};
  entry.started_at = discovery::utc_now();
  if (!rest_paths_.empty()) entry.metadata.emplace(kRestPathsKey, rest_paths_);
  return entry;
}

void ServiceState::add_grpc_routes() {
  const std::size_t own = routes_.names().size();
  grpc_.add_routes(routes_);
  for (const http::RouteName& route : routes_.names() | std::views::drop(own)) {
    // Skip the gRPC methods' own paths.
    if (grpc_.dispatcher()->find(route.pattern).definition != nullptr) continue;
    if (!rest_paths_.empty()) rest_paths_ += kRestPathsSeparator;
    rest_paths_ += route.method + " " + route.pattern;
  }
  if (rest_paths_.size() <= kMaxRestPathsBytes) return;
  telemetry_->logger().write(telemetry::LogLevel::kWarning,
                             "too many REST paths to register; set path_prefix in the gateway's routes", {});
  rest_paths_.clear();
}

int ServiceState::run() {
  // The reader of standard output may exit first.
  std::signal(SIGPIPE, SIG_IGN);
  if (answer_) return print_to(stdout, "{}", answer_->text) ? answer_->exit_code : 1;
  grpc_.add(grpc::health_definition(health_));
  grpc::add_reflection(grpc_);
  add_grpc_routes();
  grpc::add_openapi(routes_, grpc_, name_);
  if (const Result<> checked = check_setup(); !checked) {
    print_to(stderr, "{}: cannot start: {}\n", name_, checked.error().message());
    return 2;
  }
  server_ = std::make_unique<http::Server>([this](http::Request request) { return handle(std::move(request)); },
                                           server_options_);
  report_crashes();
  Runtime runtime(
      {.workers = options_.workers, .stall_threshold = kStallThreshold, .on_report = [this](const std::string& text) {
         telemetry_->logger().write(telemetry::LogLevel::kWarning, "runtime report", {{"report", text}});
       }});
  Result<> outcome = runtime.run([this] { return serve(); });
  if (outcome) return 0;
  print_to(stderr, "{}: {}\n", name_, outcome.error().to_string());
  return 1;
}

}  // namespace skerry::internal
