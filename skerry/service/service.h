// SPDX-License-Identifier: Apache-2.0
//
// Service is the entry point of a microservice; create one in main(). It provides one port for HTTP and gRPC, an admin
// port, registration, clients for other services, live configuration, telemetry and graceful shutdown.
//
//   int main(int argc, char** argv) {
//     Service app("user", argc, argv);
//     app.serve<UserService>(std::make_unique<Users>());
//     app.get("/hello/{name}", [](http::Request request) -> Task<http::Response> {
//       co_return http::text("hello " + request.param("name"));
//     });
//     return app.run();
//   }
//
// Add all routes before run(), which serves until SIGINT or SIGTERM. If the command line, a route or a configuration is
// invalid, run() reports the error and returns an exit code without serving.
//
// Startup order: telemetry, configuration from the registry, on_start hooks, listeners, background tasks, registration.
// Shutdown is the reverse: /ready fails and the instance deregisters, in-flight requests finish, background tasks are
// cancelled, on_stop hooks run, and telemetry is flushed.
#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <initializer_list>
#include <limits>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "skerry/async/live.h"
#include "skerry/async/task.h"
#include "skerry/config/config_key.h"
#include "skerry/config/configuration.h"
#include "skerry/config/json_schema.h"
#include "skerry/grpc/client.h"
#include "skerry/grpc/server.h"
#include "skerry/http/client.h"
#include "skerry/http/message.h"
#include "skerry/http/routes.h"
#include "skerry/http/server.h"
#include "skerry/service/internal/flags.h"
#include "skerry/service/service_options.h"
#include "skerry/telemetry/in_span.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry {

namespace events {
class ServiceBus;
struct PublishOptions;
struct SubscribeOptions;
}  // namespace events

namespace queue {
class Broker;
template <class T>
class Queue;
}  // namespace queue

namespace sql {
class Database;
struct DatabaseOptions;
struct Migration;
class MigrationSet;
class Transaction;
}  // namespace sql

class Service;
struct RuntimeOptions;

namespace internal {
class ApiCaller;
class ServiceState;
struct Embedding;
// Not in the namespace `schedule`, whose name would clash with a program's own after `using namespace skerry`.
struct JobDefinition;
class ServiceJobs;
// Stands for the types of skerry/service/compute.h, whose names a program gets only by including that.
struct ServiceCompute;
// The same for skerry/service/shards.h.
struct ServiceShards;

void add_service_job(Service& app, JobDefinition job);

// Only their callers link the SQL engines.
sql::Database& service_database(ServiceState& state);
sql::Database& service_database(ServiceState& state, std::initializer_list<std::string_view> scripts);
sql::Database& service_database(ServiceState& state, std::vector<sql::Migration>&& migrations);
sql::Database& service_database(ServiceState& state, const sql::MigrationSet& migrations);

std::shared_ptr<events::ServiceBus> make_service_bus(const std::string& service);
/// Opens the bus before the start hooks, and runs it in the background.
void connect_service_bus(Service& app, ServiceState& state);

/// Returns a broker that closes when the service stops.
Result<std::shared_ptr<queue::Broker>> make_queue_broker(Service& app, ServiceState& state);
/// Null if the service has no queue.
std::shared_ptr<queue::Broker> queue_broker_of(Service& app);

/// Applies a document from the registry to one configuration. Fails if the document is invalid.
using ConfigurationApply = std::function<Result<>(const std::optional<std::string>& document)>;

/// Returns "user" for "shop.v1.UserService".
std::string service_of_interface(std::string_view full_name);
}  // namespace internal

/// Not thread-safe before run(). While the service runs, any thread may call client(), http_client(), config(),
/// background(), readiness(), on_stop(), publish(), submit(), stop(), data_directory() and telemetry().
class Service {
 public:
  /// Creates a service that registers as `name`. Reads the command line and the environment (see service_options.h).
  /// Takes over SIGINT and SIGTERM for the process.
  Service(std::string name, int argc, char** argv);

  /// For a program that has its own flags, signal handlers and logger (docs/build/existing-code.md).
  struct Guest {
    /// The service's options, such as {"--listen", "127.0.0.1:8080"}. Their environment variables apply as usual.
    std::vector<std::string> arguments = {};
    /// If set, gets each line of the log, as JSON, instead of standard output. Called on any thread; must be quick.
    std::function<void(telemetry::LogLevel level, std::string_view line)> log = nullptr;
  };
  /// Creates a service that installs no signal handlers. Call run() on a thread of your choice, and stop() to end it.
  /// To learn what it uses, a release runs the program up to run() and then kills it.
  Service(std::string name, Guest guest);
  /// For testing::TestService.
  Service(std::string name, internal::Embedding embedding);
  ~Service();
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;

  /// The name of the service's database, consumer group, jobs and configuration, and the source of its events. It is
  /// the constructor's, unless a renamed service keeps its first name for these: `data_name` in the project file, or
  /// SKERRY_DATA_NAME. The registry and the telemetry always use the constructor's.
  const std::string& name() const;
  /// The directory for persistent data (--data). Created if it does not exist; if that fails, so does the start. On
  /// Kubernetes, a service with a database server has one only with `kubernetes.pods.NAME.volume`.
  const std::filesystem::path& data_directory() const;
  telemetry::Telemetry& telemetry();
  /// The comma-separated broker addresses (--kafka), for events::BusOptions::brokers. Empty with `--kafka none`.
  const std::string& kafka() const;
  /// The client properties for that broker, for events::BusOptions::properties (--kafka-config, --kafka-property).
  const std::map<std::string, std::string>& kafka_properties() const;
  /// The URL of Redis (--redis), or empty. It may hold a password, so do not log it.
  const std::string& redis() const;
  /// The URL of RabbitMQ (--amqp), or empty. It may hold a password, so do not log it.
  const std::string& amqp() const;

  /// The address that the service registers, as "host:port". Empty until the service listens.
  const std::string& address() const;

  /// Declares a command-line flag of this service, such as "--max-items", which --help then lists. Returns the flag's
  /// value, else that of the environment variable, else `usual`. The type of `usual` selects the syntax: text, bool,
  /// integer, double, or a duration ("5s"), which is returned in milliseconds. run() reports an invalid value. A bool
  /// is set by "--loud" and cleared by "--loud=false". Declare flags before run(), which refuses any that is not
  /// declared.
  template <class T>
  auto flag(std::string name, T usual, std::string help, std::string variable = {}) {
    const internal::Flag declared{std::move(name), std::move(help), std::move(variable)};
    if constexpr (std::is_same_v<T, bool>) {
      return flags().boolean(declared, usual);
    } else if constexpr (std::is_integral_v<T>) {
      using Limits = std::numeric_limits<std::conditional_t<sizeof(T) < sizeof(std::int64_t), T, std::int64_t>>;
      const std::int64_t min = std::is_signed_v<T> ? Limits::min() : 0;
      return static_cast<T>(flags().integer(declared, static_cast<std::int64_t>(usual), min, Limits::max()));
    } else if constexpr (std::is_floating_point_v<T>) {
      return flags().number(declared, usual);
    } else if constexpr (std::is_convertible_v<T, std::chrono::milliseconds>) {
      return flags().duration(declared, usual);
    } else {
      return flags().text(declared, std::string(std::move(usual)));
    }
  }

  /// Returns the service's database: {name}.db in the data directory, or the schema {name} on the database server
  /// that --database names. Include skerry/sql/database.h. Make the first call, and any call with migrations, before
  /// run(). The database is open and migrated from the first on_start hook until after the last on_stop hook.
  sql::Database& database() { return internal::service_database(*state_); }
  /// Also adds migrations. Each script's version is its position in the list, from 1, so only append to the list.
  sql::Database& database(std::initializer_list<std::string_view> scripts) {
    return internal::service_database(*state_, scripts);
  }
  sql::Database& database(std::vector<sql::Migration> migrations) {
    return internal::service_database(*state_, std::move(migrations));
  }
  /// Adds the service's migration files, which run after any scripts (docs/build/migrations.md).
  sql::Database& database(const sql::MigrationSet& migrations) {
    return internal::service_database(*state_, migrations);
  }
  /// The location and limits of that database. Change them before the first call of database().
  sql::DatabaseOptions& database_options();

  /// Handles the topic's events of type T, a protobuf message or a described struct, in the consumer group named after
  /// the service. The handler takes (T), or (T, sql::Transaction&) to take effect exactly once in database(); see
  /// skerry/events/subscribe.h. A service with several slots does not start with the first kind. Call before run().
  /// Include skerry/events/service_bus.h and link skerry::service_events.
  template <class T, class H, class Options = events::SubscribeOptions>
  void subscribe(std::string topic, H handler, Options options = {}) {
    bus<T>().template subscribe_as_service<T>(std::move(topic), std::move(handler), std::move(options));
  }
  /// Publishes the event if `tx`, a transaction of database(), commits. Events with the same key stay in order.
  template <class M, class Options = events::PublishOptions>
  SKERRY_COPIES_ARGUMENTS Task<> publish(sql::Transaction& tx, std::string topic, const M& message,
                                         std::string key = {}, Options options = {}) {
    options.topic = std::move(topic);
    return bus<M>().publish(tx, message, std::move(key), std::move(options));
  }
  /// Publishes an event that belongs to no database change, and waits for the broker's acknowledgement.
  template <class M, class Options = events::PublishOptions>
  SKERRY_COPIES_ARGUMENTS Task<> publish(std::string topic, const M& message, std::string key = {},
                                         Options options = {}) {
    options.topic = std::move(topic);
    return bus<M>().publish(message, std::move(key), std::move(options));
  }
  /// The bus behind subscribe() and publish(), for other consumer groups, limits and dead letters. It is open from the
  /// first on_start hook. Inline, so that only its callers need skerry::service_events. It keeps its outbox and inbox
  /// in database(), so do not run an events::Bus of your own on that database.
  const std::shared_ptr<events::ServiceBus>& events() {
    if (events_ == nullptr) events_ = internal::make_service_bus(name());
    return events_;
  }

  /// Returns a work queue for tasks of type T, on RabbitMQ if --amqp is set and otherwise on the Kafka broker. Include
  /// skerry/queue/queue.h and link skerry::service_queue (docs/build/queues.md). Call before run() or in on_start.
  template <class T>
  queue::Queue<T> queue(std::string name, const typename queue::Queue<T>::Options& options = {}) {
    queue::Queue<T> tasks(queue_broker(), std::move(name), options);
    if (options.database != nullptr) {
      on_start([tasks] { return tasks.open(); });
      background("outbox of queue " + tasks.name(), [tasks] { return tasks.relay(); });
    }
    return tasks;
  }
  /// Handles the tasks of the queue in the background until the service stops.
  template <class T>
  void work(const queue::Queue<T>& tasks, typename queue::Queue<T>::Handler handler,
            typename queue::Queue<T>::WorkOptions options = {}) {
    background("queue " + tasks.name(),
               [tasks, handler = std::move(handler), options] { return tasks.work(handler, options); });
  }

  /// Runs `handler` at the times of a cron expression or an interval, on one of the instances that share database().
  /// Include skerry/schedule/job.h (docs/build/jobs.md). Call before run(), which reports an invalid job.
  template <class Job = internal::JobDefinition>
  void schedule(std::string name, typename Job::When when, typename Job::Options options,
                typename Job::Handler handler) {
    internal::add_service_job(*this, Job{std::move(name), std::move(when), std::move(options), std::move(handler)});
  }
  template <class Job = internal::JobDefinition>
  void schedule(std::string name, typename Job::When when, typename Job::Handler handler) {
    schedule<Job>(std::move(name), std::move(when), {}, std::move(handler));
  }

  /// Returns a ComputePool for long computations, with metrics and load shedding. Call before run() or in on_start.
  /// Include skerry/service/compute.h for this and the next two functions (docs/build/existing-code.md).
  template <class Compute = internal::ServiceCompute>
  auto pool(const std::string& name, typename Compute::PoolOptions options = {}) {
    return Compute::pool(*state_, name, options);
  }
  /// Returns a Resource<T>, which is loaded in the order of the on_start hooks, before any request, event or job runs.
  /// Meanwhile the service reports its progress and answers probes. Call before run(). On the admin port, GET
  /// /resources/NAME shows its `version`, `loading`, `percent` and last `error`. POST /resources/NAME/reload answers
  /// once the new version serves, and the load goes on if the client leaves. After a failed reload, correct the data
  /// before a restart, because a new process has no old version to keep.
  template <class T, class F, class Compute = internal::ServiceCompute>
  auto resource(std::string name, F load, typename Compute::template OptionsOf<T> options = {}) {
    return Compute::template resource<T>(*state_, std::move(name), std::move(load), std::move(options));
  }
  /// For any thread: runs f(), which returns a Task<T>, on a worker once the service listens. Returns a
  /// std::future<Result<T>>, which a task must not wait for. The result is UNAVAILABLE if the service stops first, and
  /// RESOURCE_EXHAUSTED if 10,000 such tasks are unfinished. Do not wait for the future in an on_start hook or in the
  /// load of a resource, since the service does not listen yet.
  template <class F, class Compute = internal::ServiceCompute>
  [[nodiscard]] auto submit(F f) {
    return Compute::submit(*state_, std::move(f));
  }

  /// Returns this instance's Slot: its number among the instances and a directory, which both outlast a restart.
  /// Include skerry/service/shards.h for this and the next two functions (docs/build/shards.md).
  template <class Sharding = internal::ServiceShards>
  auto slot() {
    return Sharding::slot(*state_);
  }
  /// Returns Shards<S>, which calls one slot of the service or all of them. See client() for the name and the lifetime.
  template <grpc::Service S, class Sharding = internal::ServiceShards>
  auto shards(std::string service = internal::service_of_interface(grpc::ServiceTraits<S>::kFullName)) {
    return Sharding::template shards<S>(*state_, std::move(service), client_interceptors_);
  }
  /// Like background(), but only on the one instance that is elected for `role`. The task may take the fencing token, a
  /// std::int64_t. It is cancelled if the instance loses the role, and runs again when it is elected again. A leader
  /// that is stopping keeps the role until its task has ended, and a task that returns keeps it too. The election is
  /// the lock /skerry/leaders/SERVICE/ROLE in etcd, whichever registry lists the instances. The token also follows the
  /// clock, so it keeps growing after etcd is restored from a backup.
  template <class F, class Sharding = internal::ServiceShards>
  void lead(std::string role, F task) {
    Sharding::lead(*state_, std::move(role), std::move(task));
  }

  /// Serves a generated interface over gRPC, gRPC-Web, Connect and JSON. Requests that break the rules of its .proto
  /// file are refused (skerry/grpc/validate.h). Call before client<S>().
  template <grpc::Service S>
  void serve(std::shared_ptr<S> implementation) {
    grpc_server().serve<S>(std::move(implementation));
  }

  /// Adds an interceptor for all calls to the served interfaces, including local calls (skerry/grpc/dispatcher.h).
  void add_interceptor(grpc::ServerInterceptor interceptor) { grpc_server().add_interceptor(std::move(interceptor)); }
  /// Adds an interceptor to all clients created after this call (skerry/grpc/channel.h).
  void add_client_interceptor(grpc::ClientInterceptor interceptor) {
    client_interceptors_.push_back(std::move(interceptor));
  }

  /// Adds a route, with optional middleware for this route only (skerry/http/routes.h). The handler takes the request
  /// or typed parts of it, and returns a response or a value to send as JSON (skerry/http/typed.h).
  void get(std::string_view pattern, http::RouteHandler handler, const std::vector<http::Middleware>& around = {}) {
    routes().get(pattern, std::move(handler), around);
  }
  void post(std::string_view pattern, http::RouteHandler handler, const std::vector<http::Middleware>& around = {}) {
    routes().post(pattern, std::move(handler), around);
  }
  void put(std::string_view pattern, http::RouteHandler handler, const std::vector<http::Middleware>& around = {}) {
    routes().put(pattern, std::move(handler), around);
  }
  void patch(std::string_view pattern, http::RouteHandler handler, const std::vector<http::Middleware>& around = {}) {
    routes().patch(pattern, std::move(handler), around);
  }
  void del(std::string_view pattern, http::RouteHandler handler, const std::vector<http::Middleware>& around = {}) {
    routes().del(pattern, std::move(handler), around);
  }
  /// The routes of the service port. Use this for route groups, shared middleware and static files. Guards and your own
  /// middleware that you add here also run for native gRPC calls from the network, except health checks and reflection.
  /// Skerry's middleware for limits, CORS, compression, errors, idempotency and the access log does not. To keep
  /// middleware away from the gRPC methods, add it to a group.
  http::Routes& routes();

  /// The size limits, count limits and timeouts of the service port. Change them before run(). `tls` is already set
  /// from the command-line options.
  http::ServerOptions& server_options();
  /// The options of the gRPC server. Its message limit also applies to the responses that client() receives. Change
  /// them before the first serve(), add_interceptor() or client(). A higher message limit also raises the
  /// `max_body_bytes` of server_options(), unless you have changed that.
  grpc::ServerOptions& grpc_options();
  /// The workers, the threads for blocking() and the watchdog (skerry/async/runtime.h). Change them before run().
  RuntimeOptions& runtime_options();

  /// The routes of the admin port. Add operator endpoints (as used by skerry ctl) here, next to /metrics, /health,
  /// /ready and /debug/tasks. Add them before run() or in on_start, where an error fails the startup. For an example,
  /// see saga::add_admin_routes.
  http::Routes& admin_routes();

  /// Returns a client for the interface. The client calls the implementation in this process if there is one, and
  /// otherwise the live instances registered as `service`. The default name is the interface name in lower case without
  /// "Service": `user` for UserService. Deadlines, retries and limits follow the service config
  /// (skerry/grpc/service_config.h) at /skerry/config/public/grpc/{service} in the registry. The client may outlive
  /// this object, but must not be called afterwards. The first call waits up to 5 s for the registry's list of
  /// instances. Clients of the same target share their connections, for up to 1,024 targets.
  template <grpc::Service S>
  std::shared_ptr<S> client(std::string service = internal::service_of_interface(grpc::ServiceTraits<S>::kFullName)) {
    if (grpc_server().has<S>()) return grpc_server().local_client<S>(client_interceptors_);
    return grpc::make_client<S>(grpc_channel(std::move(service), client_interceptors_));
  }
  /// An HTTP/1.1 client that resolves service names through the registry, as in `get("http://user/api/users/u1")`, and
  /// retries failed idempotent requests.
  /// For WebSockets: `http::WebSocket::connect(app.http_client(), "ws://user/feed")`. A request that is retried after a
  /// 504 may still be running, so a PUT or a DELETE must be safe to run twice at once.
  http::Client& http_client();

  /// Returns the live configuration, merged from the defaults, `skerry.yaml`, the environment and the registry, in
  /// increasing precedence (skerry/config/layers.h). The key's data id defaults to the service name. The value is
  /// updated whenever the registry's document changes. Gray releases, secrets and the schema that the service publishes
  /// for T are described in docs/build/configuration.md. Keep the result, because each call adds a watch, up to 4,096.
  /// While the service runs, a call returns the lower layers at once, and the registry's layer follows. An invalid
  /// configuration fails the start, also in on_start. Later, it is only logged.
  template <class T>
  Live<T> config(config::ConfigKey key = {.group = "default"}, T defaults = {}) {
    config::ConfigurationStart<T> start{.defaults = std::move(defaults), .file = {}, .environment = {}, .reporter = {}};
    prepare_config(start.file, start.environment, start.reporter);
    auto made = config::Configuration<T>::create(std::move(start));
    if (!made) {
      refuse_config(std::move(made).error());
      return Live<T>(T());
    }
    std::shared_ptr<config::Configuration<T>> configuration = *std::move(made);
    const auto apply = [configuration](const std::optional<std::string>& document) {
      return configuration->apply(config::Layer::kRegistry, document);
    };
    follow_config(std::move(key), apply, config::json_schema<T>());
    return configuration->live();
  }
  /// Returns the live text of a document in the registry, such as a template, or `fallback` while there is none.
  Live<std::string> config_text(config::ConfigKey key, std::string fallback = {});

  /// Makes run() report `error` and return an exit code without serving, for example because a setting is missing.
  /// The first error is kept. Call it before run() or in on_start; later, the error is only logged.
  void refuse_to_start(Error error);
  /// Adds a hook that runs before the service listens. Hooks run in order; if one fails, the service does not start.
  void on_start(std::function<Task<>()> hook);
  /// Adds a hook that runs after the last request has completed. Errors are logged.
  void on_stop(std::function<Task<>()> hook);
  /// Runs `task` concurrently with requests, and cancels it at shutdown. If the task fails, the service stops and run()
  /// returns 1. `task_name` appears in logs. While the service runs, the task starts at once, unless the shutdown has
  /// already cancelled the background tasks.
  void background(std::string task_name, std::function<Task<>()> task);

  /// Adds a condition to /ready. The condition is false until the returned handle is set to true. The
  /// gateway and other services send the instance nothing while a condition is false, because it has the weight 0 in
  /// the registry. With DNS or a file as the registry, only a health check tells them. Events and jobs go on. The gRPC
  /// health service follows /ready, under the empty name, the service's name and that of each interface. Callers learn
  /// of a change only while the registry is up.
  Live<bool> readiness(std::string condition);

  /// Serves until SIGINT or SIGTERM; a second signal terminates the process immediately. Returns the exit code for
  /// main(): 0 after a graceful shutdown, 1 after a failure, 2 for an invalid setup. Call once.
  int run();
  /// Begins a graceful shutdown, as SIGTERM does.
  void stop();

 private:
  friend class internal::ApiCaller;
  friend class internal::ServiceJobs;

  internal::Flags& flags();
  template <class Message, class Bus = events::ServiceBus>
  Bus& bus() {
    static_assert(requires { sizeof(Bus); }, "to use events, include skerry/events/service_bus.h");
    return *events();
  }
  grpc::Server& grpc_server();
  std::shared_ptr<grpc::Channel> grpc_channel(std::string service, grpc::ClientInterceptors interceptors);
  void prepare_config(std::optional<std::string>& file, std::vector<config::EnvironmentVariable>& environment,
                      config::Reporter& reporter);
  void follow_config(config::ConfigKey key, internal::ConfigurationApply apply, std::string schema);
  void refuse_config(Error error);
  friend std::shared_ptr<queue::Broker> internal::queue_broker_of(Service& app);
  // Inline, so that only its callers need skerry::service_queue.
  std::shared_ptr<queue::Broker> queue_broker() {
    if (queue_broker_) return queue_broker_;
    auto made = internal::make_queue_broker(*this, *state_);
    if (!made) refuse_to_start(made.error());
    return queue_broker_ = made.value_or(nullptr);
  }

  std::unique_ptr<internal::ServiceState> state_;
  grpc::ClientInterceptors client_interceptors_;
  std::shared_ptr<queue::Broker> queue_broker_;
  std::shared_ptr<events::ServiceBus> events_;
  std::shared_ptr<internal::ServiceJobs> jobs_;
};

}  // namespace skerry
