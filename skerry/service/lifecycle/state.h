// SPDX-License-Identifier: Apache-2.0
//
// The implementation of Service: owns its components, and starts and stops them in order.
#pragma once

#include <atomic>
#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "skerry/async/scope.h"
#include "skerry/async/signals.h"
#include "skerry/async/sync.h"
#include "skerry/discovery/instance.h"
#include "skerry/grpc/health.h"
#include "skerry/http/internal/guard_collector.h"
#include "skerry/http/internal/handler_placement.h"
#include "skerry/http/internal/outside_hosts.h"
#include "skerry/http/server.h"
#include "skerry/otlp/exporter.h"
#include "skerry/otlp/internal/settings.h"
#include "skerry/process/admin_routes.h"
#include "skerry/process/internal/caller_rules.h"
#include "skerry/process/internal/description.h"
#include "skerry/service/internal/embedding.h"
#include "skerry/service/lifecycle/admin_port.h"
#include "skerry/service/lifecycle/configuration.h"
#include "skerry/service/lifecycle/discovery.h"
#include "skerry/service/lifecycle/identity_screen.h"
#include "skerry/service/lifecycle/load_shedder.h"
#include "skerry/service/lifecycle/own_database.h"
#include "skerry/service/lifecycle/own_slot.h"
#include "skerry/service/lifecycle/runtime_settings.h"
#include "skerry/service/lifecycle/submissions.h"
#include "skerry/service/lifecycle/task_queue.h"
#include "skerry/service/service.h"
#include "skerry/sql/database.h"

namespace skerry::internal {

/// What Service::pool and Service::resource have added.
struct ComputeParts {
  std::set<std::string> pools;
  std::set<std::string> resources;
  /// The sum of their load timeouts.
  std::chrono::milliseconds load_time{0};
  std::vector<telemetry::MetricCallback> metrics;
};

class ServiceState {
 public:
  ServiceState(std::string service, const std::vector<std::string>& arguments, std::optional<Embedding> embedding,
               Service::Guest* guest = nullptr);
  const std::optional<Embedding>& embedding() const { return embedding_; }
  ~ServiceState();
  ServiceState(const ServiceState&) = delete;
  ServiceState& operator=(const ServiceState&) = delete;

  using Hook = std::function<Task<>()>;

  const std::string& name() const { return data_name_; }
  const ServiceOptions& options() const { return options_; }
  Flags& flags() { return flags_; }
  std::optional<std::string> variable(const std::string& name) const;
  /// Whether a command of `skerry`, such as the sidecar, runs this service. It has no handlers of a user.
  bool is_platform_command() const { return embedding_ && embedding_->owns_process; }
  const std::string& address() const { return address_; }
  telemetry::Telemetry& telemetry() { return *telemetry_; }
  /// The first call fixes the options.
  grpc::Server& grpc();
  grpc::ServerOptions& grpc_options() { return grpc_options_; }
  RuntimeOptions& runtime_options() { return runtime_options_; }
  ComputeParts& compute() { return compute_; }
  Submissions& submissions() { return submissions_; }
  bool has_started() const { return admin_.has_open_routes(); }
  Readiness& readiness() { return readiness_; }
  http::Routes& routes() { return routes_; }
  http::Routes& admin_routes() { return admin_.routes(); }
  http::ServerOptions& server_options() { return server_options_; }
  const std::filesystem::path& data_directory();
  sql::DatabaseOptions& database_options() { return database_options_; }
  sql::Database& database(MakeDatabase make, std::vector<sql::Migration> migrations,
                          std::optional<sql::MigrationSet> files = std::nullopt);
  bool has_database() const { return database_ != nullptr; }
  http::Client& http_client();
  std::shared_ptr<grpc::Channel> grpc_channel(std::string service, grpc::ClientInterceptors interceptors,
                                              std::optional<discovery::SlotNumber> slot = std::nullopt);
  /// Has the registry asked for a service that will be called.
  void prepare_calls(const std::string& service);
  /// These two are null without a registry.
  ServiceDiscovery* service_discovery() { return discovery_.get(); }
  const std::shared_ptr<etcd::Client>& etcd_client() const { return registry_; }
  OwnSlot& slot() { return slot_; }
  /// Change it before the start.
  ProgramDescription& description() { return description_; }
  /// Whether run() will print a description or the help instead of serving.
  bool only_answers() const { return describes_ || answer_; }

  void add_start_hook(Hook hook);
  /// Call before run().
  void add_first_start_hook(Hook hook) { start_hooks_.push_front(std::move(hook)); }
  void add_stop_hook(Hook hook);
  void add_background(std::string task_name, Hook task) { background_.push({std::move(task_name), std::move(task)}); }
  void follow_config(config::ConfigKey key, ConfigurationApply apply, std::string schema,
                     std::function<void(const std::string&)> on_rejected);
  /// Returns the file layer, and notes that the service reads it.
  const std::optional<std::string>& use_file_config();

  /// Notes a type that reads the file layer. The start fails for a field that no such type has.
  void add_config_schema(std::string schema);

  /// Keeps the first reason why the service cannot start. After the start, logs the error instead.
  void refuse(Error error);
  /// For a mistake that may concern the database, and so also stops a command such as --migrate-only.
  void refuse_every_mode(Error error);

  int run();
  void stop() { stop_.set(); }

 private:
  void read_options(const std::vector<std::string>& arguments);
  /// Returns the exit code.
  int report_failure(const Error& error, int exit_code, std::string_view text) const;
  /// Ends a startup that is still in progress when the service is asked to stop.
  Task<> watch_for_stop(Scope& scope);
  void read_message_limit();
  void apply_grpc_options();
  void read_internal_hosts();
  void load_certificates();
  Result<> load_identity(const std::string& directory);
  void connect_registry();
  void connect_configuration();
  void connect_discovery();
  /// Starts the registry watch on first use. Requires clients_mutex_.
  std::shared_ptr<http::Resolver> resolver(const std::string& service = {});
  /// The service config in the registry, shared by all clients of `service`. Requires clients_mutex_.
  Live<grpc::ServiceConfig> call_config(const std::string& service);

  int run_migration_command();
  int describe();
  /// Fails when the process is asked to stop.
  Task<int> interruption();
  Task<> serve();
  Task<> serve_observed();
  Task<> start_and_stay(Scope& scope);
  Task<> open_database();
  Task<> run_start_hooks();
  /// Fails with the first error in the options, routes or configuration.
  Result<> check_setup();
  Task<> load_configs();
  void place_handlers();
  Task<> listen_as_admin();
  Task<> listen();
  Task<> stay_registered();
  Task<> report_health(const discovery::Instance* usual, Live<discovery::Instance> entry);
  void set_grpc_health(bool ready);
  /// The instance as the registry should show it now.
  discovery::Instance with_readiness(discovery::Instance entry);
  Task<> stop_serving();
  http::Handler server_handler();
  Task<http::Response> handle(http::Request request);
  Task<http::Response> dispatch(http::Request&& request);
  /// The program behind a sidecar may obey a `_method` field, so the caller rules must allow that method too.
  Task<http::Response> proxy_post(http::Request request);
  Task<http::Response> route(http::Request&& request);
  Task<http::Response> call_method(http::Request&& request);
  /// Runs the task until shutdown. If the task fails, the service stops.
  void run_beside(Scope& scope, std::string what, Hook task, Worker* worker = Worker::current());
  /// Starts the queue's tasks with run_beside as they arrive, until cancelled.
  Task<> run_queued(TaskQueue* queue);
  /// An element of a list that other threads may append to; null past the end.
  template <class T>
  T* element_at(std::deque<T>& list, std::size_t index) {
    std::lock_guard lock(mutex_);
    return index < list.size() ? &list[index] : nullptr;
  }
  std::string registered_name() const;
  discovery::Instance instance() const;
  void add_grpc_routes();
  void guard_native_grpc(const std::vector<http::Middleware>& guards);

  std::unique_ptr<SignalSet> signals_;  // declared first, so that the service's threads inherit its signal mask
  const std::optional<Embedding> embedding_;
  const std::string name_;
  /// Everything that is stored uses this name, and so outlasts a change of `name_`.
  const std::string data_name_;
  ServiceOptions options_;
  Flags flags_;
  std::optional<CommandLineAnswer> answer_;
  bool describes_ = false;
  ProgramDescription description_{.complete = true};
  OwnSlot slot_;
  std::unique_ptr<telemetry::Telemetry> telemetry_;
  http::internal::InternalHosts internal_hosts_;
  std::optional<http::internal::SystemBoundary> boundary_;
  Readiness readiness_;
  Live<bool> started_;

  // Declared before the routes and hooks, whose captures may refer to the database.
  sql::DatabaseOptions database_options_;
  std::unique_ptr<OwnDatabase> database_;  // null unless the service asks for it

  http::Routes routes_;
  AdminPort admin_;
  RuntimeOptions runtime_options_;
  ComputeParts compute_;
  grpc::ServerOptions grpc_options_;
  grpc::ServerOptions fixed_grpc_options_;
  std::optional<grpc::Server> grpc_;
  http::Handler guarded_grpc_;  // null unless the guards of the routes apply to native calls
  const http::Handler native_grpc_ = std::bind_front(&ServiceState::call_method, this);
  std::shared_ptr<grpc::HealthStatuses> health_ = std::make_shared<grpc::HealthStatuses>();
  http::ServerOptions server_options_;
  std::unique_ptr<LoadShedder> shedder_;  // null without --shed-load
  /// Created by run(), once the options are final.
  std::unique_ptr<http::Server> server_;
  std::unique_ptr<http::internal::HandlerPlacement> placement_;  // null without spare workers
  /// The value for kRestPathsKey.
  std::string rest_paths_;
  std::string address_;
  std::string admin_address_;

  std::optional<std::vector<CallerRule>> callers_;  // without rules, anybody may call
  IdentityScreen identity_screen_{variable(kAuthHeadersFromVariable).value_or("")};
  bool has_identity_ = false;
  std::shared_ptr<net::TlsClient> tls_client_;   // null without --tls-ca or an identity
  std::shared_ptr<etcd::Client> registry_;       // null without a registry
  std::unique_ptr<ServiceDiscovery> discovery_;  // null without a registry of instances
  const Live<bool> registered_{false};

  // Guards the clients. Taken before mutex_.
  std::mutex clients_mutex_;
  std::unique_ptr<http::Client> http_client_;
  std::map<std::string, Live<grpc::ServiceConfig>> call_configs_;
  // By target with its slot, and number of interceptors, which identifies them because Service only appends to its
  // list.
  std::map<std::pair<std::string, std::size_t>, std::shared_ptr<grpc::Channel>> channels_;
  Live<std::vector<std::weak_ptr<grpc::Channel>>> listed_channels_{std::vector<std::weak_ptr<grpc::Channel>>()};

  // Guards the members of this group. The deques only grow, so references to their elements stay valid.
  std::mutex mutex_;
  bool start_hooks_done_ = false;
  std::optional<Error> refusal_;
  std::optional<Error> command_refusal_;
  std::deque<Hook> start_hooks_;
  std::deque<Hook> stop_hooks_;

  // The registry watches run from before the first start hook until after the last stop hook.
  TaskQueue watches_;
  TaskQueue background_;
  Submissions submissions_{background_};
  // Keeps the captures of tasks added before startup alive as long as the service.
  std::vector<NamedTask> initial_background_;
  std::unique_ptr<ServiceConfiguration> configuration_;  // null without a configuration centre
  RuntimeSettings runtime_settings_;
  std::atomic<bool> reads_file_config_{false};
  std::vector<std::string> config_schemas_;  // guarded by mutex_
  otlp::Settings otlp_;
  /// How long shutdown waits for requests in flight. The default is that of a gateway route's deadline.
  std::chrono::milliseconds drain_timeout_{15'000};
  /// What a start may take besides its resources, before /health fails.
  std::chrono::milliseconds start_allowance_ = std::chrono::minutes(5);
  std::unique_ptr<otlp::Exporter> exporter_;

  Event stop_;
  std::optional<Error> failure_;
  bool stopped_serving_ = false;
};

}  // namespace skerry::internal
