// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/sidecar/sidecar_command.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <utility>

#include "cmd/skerry/project/project_file.h"
#include "cmd/skerry/sidecar/loopback_api.h"
#include "cmd/skerry/sidecar/sidecar_program.h"

#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/service/internal/embedding.h"
#include "skerry/service/service.h"

namespace skerry::cmd {
namespace {

constexpr int kUsageError = 2;
constexpr std::string_view kSidecarUsage = "Usage: skerry sidecar --service NAME [OPTIONS] -- PROGRAM [ARGUMENTS...]";
constexpr std::string_view kTriggersUsage = "Usage: skerry triggers FILE [OPTIONS]";

bool asks_for_help(const std::vector<std::string>& arguments) {
  return std::ranges::any_of(arguments, [](const std::string& word) { return word == "--help" || word == "-h"; });
}

int refuse_usage(std::string_view command, std::string_view problem) {
  print_to(stderr, "skerry {}: {}\n", command, problem);
  return kUsageError;
}

skerry::internal::Embedding process_embedding(std::string_view command, std::vector<std::string> arguments) {
  return {
      .arguments = std::move(arguments),
      .environment = this_environment(),
      .on_failure = [command](const Error& error) { print_to(stderr, "skerry {}: {}\n", command, error.message()); },
      .owns_process = true};
}

kafka::ConnectionOptions kafka_connection_of(const Service& app) {
  return {.brokers = app.kafka(), .client_id = app.name(), .properties = app.kafka_properties()};
}

// The Service needs its name before it parses the other flags.
std::string take_service_name(std::vector<std::string>& arguments) {
  constexpr std::string_view kFlag = "--service";
  std::string name = process_variable("SKERRY_SIDECAR_SERVICE").value_or("");
  for (auto at = arguments.begin(); at != arguments.end();) {
    if (*at == kFlag && at + 1 != arguments.end()) {
      name = at[1];
      at = arguments.erase(at, at + 2);
    } else if (at->starts_with("--service=")) {
      name = at->substr(kFlag.size() + 1);
      at = arguments.erase(at);
    } else {
      ++at;
    }
  }
  return name;
}

Result<> check_config_document(const std::string& text) {
  const Result<boost::json::value> document = parse_json_value(without_bom(text));
  if (document && document->is_object()) return {};
  return fail(Error::invalid_argument("expected a JSON object"));
}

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

/// Ties the program and the loopback API to the Service's lifecycle.
class Sidecar {
 public:
  /// `app` and `settings` must outlive this object.
  Sidecar(Service& app, const SidecarSettings& settings)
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

  SidecarProgram& program() { return program_; }

 private:
  Task<> start() {
    const std::string url = co_await api_.start(kafka_connection_of(app_));
    Environment environment{{"SKERRY_SIDECAR_URL", url}, {"SKERRY_SERVICE", settings_.service}};
    if (settings_.http_proxy) environment.insert({{"HTTP_PROXY", url}, {"http_proxy", url}});
    co_await program_.start(std::move(environment));
    log::info("the program is healthy", {{"program", program_.address().to_string()}, {"api", url}});
  }

  Task<> watch() {
    co_await program_.watch();
    app_.stop();
  }

  Task<> deliver_events() {
    events::internal::TriggerOptions options{.triggers = settings_.subscriptions,
                                             .kafka = kafka_connection_of(app_),
                                             .client = app_.http_client().options()};
    for (events::internal::Trigger& trigger : options.triggers) {
      trigger.url.host = program_.address().host;
      trigger.url.port = program_.address().port;
      trigger.is_own_endpoint = true;
    }
    return events::internal::run_triggers(std::move(options));
  }

  // The program may call and publish until it has exited.
  Task<> stop() {
    co_await program_.stop();
    co_await api_.stop();
  }

  Service& app_;
  const SidecarSettings& settings_;
  SidecarProgram program_;
  LoopbackApi api_;
};

int run_sidecar(std::vector<std::string> arguments) {
  SidecarSettings settings;
  const auto separator = std::ranges::find(arguments, "--");
  if (separator != arguments.end()) settings.command.assign(separator + 1, arguments.end());
  arguments.erase(separator, arguments.end());
  settings.service = take_service_name(arguments);
  if (asks_for_help(arguments)) {
    print_to(stdout, "{}\n\n", kSidecarUsage);
    settings.service = "sidecar";
  } else if (settings.service.empty() || settings.command.empty()) {
    return refuse_usage("sidecar", fmt::format("the service or the program is missing\n{}", kSidecarUsage));
  }
  if (Result<> valid = discovery::check_name("--service", settings.service); !valid) {
    return refuse_usage("sidecar", valid.error().message());
  }

  SidecarProgram* program = nullptr;
  skerry::internal::Embedding embedding = process_embedding("sidecar", std::move(arguments));
  embedding.proxy = [&program](http::Request request) { return program->handle(std::move(request)); };
  embedding.check_text = check_config_document;
  embedding.environment.erase("SKERRY_SERVICE_CONFIG");
  // One worker relays far more than one program can answer. The check lets callers avoid an unhealthy program.
  embedding.environment.insert({{"SKERRY_WORKERS", "1"}, {"SKERRY_CHECK", "http"}});
  Service app(settings.service, std::move(embedding));
  if (Result<> read = read_sidecar_flags(app, settings); !read) return refuse_usage("sidecar", read.error().message());
  if (!settings.subscriptions.empty() && app.kafka().empty()) {
    return refuse_usage("sidecar", "--subscribe needs an event broker; set --kafka HOST:PORT");
  }
  Sidecar sidecar(app, settings);
  program = &sidecar.program();
  const int own_code = app.run();
  const int program_code = program->exit_code().value_or(0);
  return program_code != 0 ? program_code : own_code;
}

int run_triggers_command(std::vector<std::string> arguments) {
  events::internal::TriggerOptions options;
  if (asks_for_help(arguments)) {
    print_to(stdout, "{}\n\n", kTriggersUsage);
    arguments = {"--help"};
  } else if (arguments.empty() || arguments.front().starts_with('-')) {
    return refuse_usage("triggers", fmt::format("the project file is missing\n{}", kTriggersUsage));
  } else {
    const std::string file = arguments.front();
    arguments.erase(arguments.begin());
    Result<ProjectFile> project = read_project_file(file, ProjectUse::kTriggers);
    if (!project) return refuse_usage("triggers", project.error().message());
    if (project->triggers.empty()) return refuse_usage("triggers", file + " has no triggers");
    options.triggers = std::move(project->triggers);
  }
  Service app("triggers", process_embedding("triggers", std::move(arguments)));
  if (!options.triggers.empty() && app.kafka().empty()) {
    return refuse_usage("triggers", "an event broker is required; set --kafka HOST:PORT");
  }
  options.kafka = kafka_connection_of(app);
  options.client = app.http_client().options();
  app.background("triggers", [&options] { return events::internal::run_triggers(options); });
  return app.run();
}

}  // namespace

std::optional<int> run_service_command(int argc, char** argv) {
  const std::string_view command = argc > 1 ? argv[1] : "";
  if (command == "sidecar") return run_sidecar({argv + 2, argv + argc});
  if (command == "triggers") return run_triggers_command({argv + 2, argv + argc});
  return std::nullopt;
}

}  // namespace skerry::cmd
