// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/service.h"

#include <algorithm>

#include "skerry/base/internal/text.h"
#include "skerry/grpc/internal/validated_method.h"
#include "skerry/service/lifecycle/state.h"

namespace skerry {

namespace internal {

// Null unless the program uses events anywhere, which links skerry::service_events. A handler can then publish without
// any call before run(), and a restart relays what an earlier process left in the outbox.
[[gnu::weak]] void connect_service_bus(Service& app, ServiceState& state);  // NOLINT(readability-redundant-declaration)

std::string service_of_interface(std::string_view full_name) {
  constexpr std::string_view kSuffix = "Service";
  std::string_view name = full_name.substr(full_name.rfind('.') + 1);
  if (name.size() > kSuffix.size() && name.ends_with(kSuffix)) name.remove_suffix(kSuffix.size());
  std::string service;
  for (std::size_t i = 0; i < name.size(); ++i) {
    const bool upper = name[i] >= 'A' && name[i] <= 'Z';
    if (upper && i > 0) service += '-';
    service += to_lower(name[i]);
  }
  return service;
}

}  // namespace internal

Service::Service(std::string name, int argc, char** argv)
    : state_(std::make_unique<internal::ServiceState>(
          std::move(name), std::vector<std::string>(argv + std::min(argc, 1), argv + argc), std::nullopt)) {}

Service::Service(std::string name, internal::Embedding embedding)
    : state_(std::make_unique<internal::ServiceState>(std::move(name), embedding.arguments, embedding)) {}

Service::Service(std::string name, Guest guest)
    : state_(std::make_unique<internal::ServiceState>(std::move(name), guest.arguments, std::nullopt, &guest)) {}

Service::~Service() = default;

const std::string& Service::name() const { return state_->name(); }
const std::filesystem::path& Service::data_directory() const { return state_->data_directory(); }
const std::string& Service::kafka() const { return state_->options().kafka; }
const std::map<std::string, std::string>& Service::kafka_properties() const {
  return state_->options().kafka_properties;
}
const std::string& Service::redis() const { return state_->options().redis; }
const std::string& Service::amqp() const { return state_->options().amqp; }
telemetry::Telemetry& Service::telemetry() { return state_->telemetry(); }

sql::DatabaseOptions& Service::database_options() { return state_->database_options(); }

http::Routes& Service::routes() { return state_->routes(); }
http::ServerOptions& Service::server_options() { return state_->server_options(); }
grpc::ServerOptions& Service::grpc_options() { return state_->grpc_options(); }
RuntimeOptions& Service::runtime_options() { return state_->runtime_options(); }
http::Routes& Service::admin_routes() { return state_->admin_routes(); }
http::Client& Service::http_client() { return state_->http_client(); }
void Service::on_start(std::function<Task<>()> hook) {
  if (state_->only_answers()) state_->description().complete = false;
  state_->add_start_hook(std::move(hook));
}
void Service::on_stop(std::function<Task<>()> hook) { state_->add_stop_hook(std::move(hook)); }
void Service::background(std::string task_name, std::function<Task<>()> task) {
  state_->add_background(std::move(task_name), std::move(task));
}
Live<bool> Service::readiness(std::string condition) { return state_->readiness().add(std::move(condition)); }
const std::string& Service::address() const { return state_->address(); }
internal::Flags& Service::flags() { return state_->flags(); }
void Service::stop() { state_->stop(); }

int Service::run() {
  for (const auto& entry : grpc_server().dispatcher()->methods()) {
    if (Result<> known = grpc::internal::check_rules_of(*entry.definition->request->GetDescriptor()); !known)
      state_->refuse(std::move(known).error());
  }
  if (&internal::connect_service_bus != nullptr) internal::connect_service_bus(*this, *state_);
  return state_->run();
}

grpc::Server& Service::grpc_server() { return state_->grpc(); }
std::shared_ptr<grpc::Channel> Service::grpc_channel(std::string service, grpc::ClientInterceptors interceptors) {
  return state_->grpc_channel(std::move(service), std::move(interceptors));
}

void Service::prepare_config(std::optional<std::string>& file, std::vector<config::EnvironmentVariable>& environment,
                             config::Reporter& reporter) {
  file = state_->use_file_config();
  environment = config::process_environment();
  if (const auto& embedding = state_->embedding(); embedding && embedding->take_main_task) {
    std::erase_if(environment, [&](const auto& outer) { return embedding->environment.contains(outer.first); });
    for (const auto& own : embedding->environment) {
      if (own.first.starts_with(config::kEnvironmentPrefix)) environment.emplace_back(own);
    }
  }
  reporter = [telemetry = &state_->telemetry()](const config::Report& report) {
    using Severity = config::Report::Severity;
    // The message may quote a decrypted secret; follow_config() logs it without.
    if (report.severity == Severity::kError && report.layer == config::Layer::kRegistry) return;
    const telemetry::LogLevel level = report.severity == Severity::kError     ? telemetry::LogLevel::kError
                                      : report.severity == Severity::kWarning ? telemetry::LogLevel::kWarning
                                                                              : telemetry::LogLevel::kInfo;
    telemetry->logger().write(level, "configuration",
                              {{"layer", config::layer_name(report.layer)}, {"report", report.message}});
  };
}

void Service::follow_config(config::ConfigKey key, internal::ConfigurationApply apply, std::string schema) {
  if (key.data_id.empty()) key.data_id = name();
  if (!schema.empty()) state_->add_config_schema(schema);
  state_->follow_config(std::move(key), std::move(apply), std::move(schema), [](const std::string& reason) {
    log::error("configuration",
               {{"layer", "registry"}, {"report", "rejected, keeping the last valid configuration: " + reason}});
  });
}

Live<std::string> Service::config_text(config::ConfigKey key, std::string fallback) {
  Live<std::string> text(fallback);
  const auto apply = [text, fallback = std::move(fallback),
                      check = state_->embedding() ? state_->embedding()->check_text
                                                  : nullptr](const std::optional<std::string>& document) -> Result<> {
    if (Result<> valid = check && document ? check(*document) : Result<>(); !valid) return valid;
    text.set(document.value_or(fallback));
    return {};
  };
  follow_config(std::move(key), apply, {});
  return text;
}

void Service::refuse_config(Error error) { state_->refuse_every_mode(std::move(error).annotate("configuration")); }
void Service::refuse_to_start(Error error) { state_->refuse(std::move(error)); }

}  // namespace skerry
