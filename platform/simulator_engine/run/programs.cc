// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/run/programs.h"

#include <algorithm>

#include "platform/etcd/server.h"
#include "platform/gateway/live_gateway.h"
#include "platform/hosting/gateway_events.h"
#include "platform/hosting/gateway_registry.h"
#include "platform/hosting/registry_access.h"
#include "platform/simulator_engine/broker/clients.h"
#include "platform/simulator_engine/run/call_faults.h"
#include "platform/simulator_engine/servers/redis_relay.h"
#include "skerry/async/scope.h"
#include "skerry/etcd/connect.h"
#include "skerry/service/internal/embedding.h"
#include "skerry/sql/options.h"

namespace skerry::platform::simulator {
namespace {

// The models ignore it. Consumers take it for the embedded broker, and choose the session timeout for that.
constexpr const char* kBrokerAddress = "127.0.0.1:9092";

class KafkaModel final : public kafka::internal::Model {
  std::unique_ptr<kafka::internal::ModelProducer> producer(const kafka::ProducerOptions& options) override {
    return model_producer(options);
  }
  std::unique_ptr<kafka::internal::ModelConsumer> consumer(const kafka::ConsumerOptions& options) override {
    return model_consumer(options);
  }
  std::unique_ptr<kafka::internal::ModelAdmin> admin(const kafka::AdminOptions& options) override {
    return model_admin(options);
  }
};

std::map<std::string, std::string> environment_of(const Node& node, const sim::SimulatedServiceOptions& options,
                                                  std::uint16_t port) {
  std::map<std::string, std::string> variables{{"SKERRY_DATA", std::string(kDataDirectory)},
                                               {"SKERRY_LISTEN", fmt::format("0.0.0.0:{}", port)},
                                               {"SKERRY_ADVERTISE", node.host->address(port).to_string()},
                                               {"SKERRY_INSTANCE", fmt::format("{}-{}", node.name, node.life)},
                                               {"SKERRY_ETCD", registry_url()},
                                               {"SKERRY_KAFKA", kBrokerAddress},
                                               {"OTEL_EXPORTER_OTLP_ENDPOINT", "none"},
                                               {"OTEL_TRACES_SAMPLER", "always_on"}};
  if (!options.config.empty()) variables.emplace("SKERRY_SERVICE_CONFIG", options.config);
  for (const auto& variable : options.environment) {
    if (!variable.first.starts_with("OTEL_")) variables.insert(variable);
  }
  for (const char* name : {"SKERRY_REGISTRY", "SKERRY_CONFIG", "SKERRY_ADMIN", "SKERRY_LOG_LEVEL"})
    variables.erase(name);
  for (const char* name : kMachineVariables) variables.erase(name);
  if (const auto redis = variables.find("SKERRY_REDIS"); redis != variables.end())
    redis->second =
        "redis://" + Stage::current()->machine(kRedis)->nodes.front()->host->address(kRedisPort).to_string();
  return variables;
}

Task<> note_ready(Launch* launch) {
  launch->ready_since = steady_now();
  co_return;
}

Task<> serve_registry(Node* node, Launch* launch) {
  const auto server = co_await etcd::Server::open({std::string(kDataDirectory), node->host->address(kRegistryPort)});
  launch->ready_since = steady_now();
  co_await server->run();
}

Task<> serve_gateway(Node* node, Launch* launch, gateway::LiveGatewayOptions options, std::uint16_t public_port) {
  const telemetry::AttachTelemetry attached(*launch->telemetry);
  options.base.registry = co_await skerry::etcd::connect({.endpoints = {registry_url()}});
  options.base.settings.set(make_event_sink(Live(kafka::ConnectionOptions{kBrokerAddress, "gateway"})));
  GatewayRegistry registry(co_await open_instance_registry("", {.etcd = options.base.registry}),
                           {.url = registry_url()});
  options.directory = registry.directory();
  const std::shared_ptr<gateway::LiveGateway> live = co_await gateway::LiveGateway::make(std::move(options));
  co_await live->gateway().listen(node->host->address(kServicePort));
  if (public_port != kServicePort) co_await live->gateway().listen(node->host->address(public_port));
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&] { return live->run(); });
    scope.go([&] { return registry.run(); });
    co_await live->wait_until_informed();
    launch->ready_since = steady_now();
  });
}

}  // namespace

std::string registry_url() {
  return "http://" + Stage::current()->machine(kRegistry)->nodes.front()->host->address(kRegistryPort).to_string();
}

Program service_program(sim::SystemParts::Program service, TelemetryWatch& watch, GlobalsWatch& globals,
                        std::uint16_t port) {
  if (port != 0) std::ranges::replace(service.name, '.', '-');
  return [service = std::move(service), &watch, &globals, port](Node& node, Launch& launch) -> Result<> {
    Result<> started;
    node.environment = environment_of(node, service.options, port != 0 ? port : kServicePort);
    // Only run() calls these.
    skerry::internal::Embedding embedding{service.options.arguments, node.environment,
                                          [&started](const Error& error) { started = fail(error); }};
    embedding.take_main_task = [&launch](std::function<Task<>()> main) { launch.main = std::move(main); };
    embedding.make_log_sink = make_silent_sink;
    embedding.on_database = [&globals](const void* database) { globals.note_own(database); };
    embedding.intercept = std::bind_front(intercept_call, std::ref(node));
    launch.app = std::make_unique<Service>(service.name, std::move(embedding));
    Service& app = *launch.app;
    globals.note_own(&app);
    watch.watch(node, app.telemetry());
    service.set_up(app);
    const std::string& url = app.database_options().url;
    if (!url.empty() && sql::engine_of(url) == sql::Engine::kSqlite)
      return fail(
          Error::invalid_argument("a simulation gives each service its own SQLite file; remove the database's URL"));
    if (url.empty()) node.machine->database = app.database_options().path;
    app.background("simulation", [&launch] { return note_ready(&launch); });
    app.run();
    if (started && !launch.main) return fail(Error::invalid_argument("its arguments make it exit without serving"));
    return started;
  };
}

Program registry_program() {
  return [](Node& node, Launch& launch) -> Result<> {
    launch.main = [&] { return serve_registry(&node, &launch); };
    return {};
  };
}

Program gateway_program(const Blueprint& system, TelemetryWatch& watch) {
  gateway::LiveGatewayOptions options{.file = system.options.project_file, .section = system.gateway};
  if (options.file.empty()) options.file = "skerry.yaml";
  const std::uint16_t port = system.gateway_url ? system.gateway_url->port : kServicePort;
  return [options, port, &watch](Node& node, Launch& launch) -> Result<> {
    launch.telemetry = std::make_unique<telemetry::Telemetry>(telemetry::TelemetryOptions{
        .service = "gateway", .log = {.sink = make_silent_sink()}, .sampling_rule = telemetry::SamplingRule()});
    watch.watch(node, *launch.telemetry);
    launch.main = [&node, &launch, options, port] { return serve_gateway(&node, &launch, options, port); };
    return {};
  };
}

Program plain_program(std::function<Task<>()> main) {
  if (!main) main = []() -> Task<> { co_await Event().wait(); };
  return [main = std::move(main)](Node&, Launch& launch) -> Result<> {
    launch.ready_since = steady_now();
    launch.main = main;
    return {};
  };
}

}  // namespace skerry::platform::simulator

// It stands beside code that every simulation uses, because a weak reference takes nothing from a library.
skerry::kafka::internal::Model* skerry::kafka::internal::linked_model() {
  static platform::simulator::KafkaModel model;
  return platform::simulator::Stage::current_node() != nullptr ? &model : nullptr;
}
