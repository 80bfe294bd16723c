// SPDX-License-Identifier: Apache-2.0
#include "platform/sidecar/sidecar.h"

#include <boost/json/value.hpp>

#include <utility>

#include "skerry/auth/internal/crypto.h"
#include "skerry/auth/internal/service_token.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/saved_text.h"

namespace skerry::platform {
namespace {

// The registry's document over the project file's `config`.
Result<std::string> merged_config(const std::string& file, const std::string& registry) {
  boost::json::value merged = boost::json::object();
  for (const std::string* layer : {&file, &registry}) {
    if (layer->empty()) continue;
    const Result<boost::json::value> document = parse_json_value(without_bom(*layer));
    if (!document || !document->is_object()) {
      return fail(Error::failed_precondition("the configuration in {} is not a JSON object",
                                             layer == &file ? "SKERRY_SERVICE_CONFIG" : "the registry"));
    }
    merge_json(merged, *document);
  }
  return json_text(merged);
}

}  // namespace

skerry::kafka::ConnectionOptions kafka_connection_of(const Service& app) {
  return {.brokers = app.kafka(), .client_id = app.name(), .properties = app.kafka_properties()};
}

Result<> check_config_document(const std::string& text) {
  const Result<boost::json::value> document = parse_json_value(without_bom(text));
  if (document && document->is_object()) return {};
  return fail(Error::invalid_argument("expected a JSON object"));
}

Sidecar::Sidecar(Service& app, const SidecarSettings& settings)
    : app_(app),
      settings_(settings),
      program_(settings, app.telemetry(), app.readiness("program")),
      api_(settings, app.http_client().options(), app.telemetry(),
           [file = process_variable("SKERRY_SERVICE_CONFIG").value_or(""),
            registry = app.config_text({.group = "default"})] { return merged_config(file, *registry.get()); }) {
  app.on_start([this] { return start(); });
  app.background("program", [this] { return watch(); });
  if (!settings.subscriptions.empty()) app.background("events", [this] { return deliver_events(); });
  app.on_stop([this] { return stop(); });
}

Task<> Sidecar::start() {
  // URLs end up in logs, so the API has a token of its own, which ends with this process.
  const bool is_guarded = !internal::service_token_in(process_variable(internal::kServiceTokenVariable)).empty();
  const std::string token = is_guarded ? hex_encode(skerry::auth::internal::random_bytes()) : "";
  const std::string url = co_await api_.start(kafka_connection_of(app_), token);
  Environment environment{{"SKERRY_SIDECAR_URL", url}, {"SKERRY_SERVICE", settings_.service}};
  std::string proxy = url;
  if (is_guarded) {
    environment["SKERRY_SIDECAR_URL"] += "/" + token;
    environment["SKERRY_SIDECAR_TOKEN"] = token;
    proxy.insert(std::string_view("http://").size(), "skerry:" + token + "@");
  }
  if (settings_.http_proxy) environment.insert({{"HTTP_PROXY", proxy}, {"http_proxy", proxy}});
  co_await program_.start(std::move(environment));
  log::info("the program is healthy", {{"program", program_.address().to_string()}, {"api", url}});
}

Task<> Sidecar::watch() {
  co_await program_.watch();
  app_.stop();
}

Task<> Sidecar::deliver_events() {
  events::internal::TriggerOptions options{
      .triggers = settings_.subscriptions, .kafka = kafka_connection_of(app_), .client = app_.http_client().options()};
  for (events::internal::Trigger& trigger : options.triggers) {
    trigger.url.host = program_.address().host;
    trigger.url.port = program_.address().port;
    trigger.is_own_endpoint = true;
  }
  return events::internal::run_triggers(std::move(options));
}

// The program may call and publish until it has exited.
Task<> Sidecar::stop() {
  co_await program_.stop();
  co_await api_.stop();
}

}  // namespace skerry::platform
