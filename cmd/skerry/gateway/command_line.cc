// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/gateway/command_line.h"

#include <set>
#include <utility>

#include "cmd/skerry/server_options.h"

#include "platform/gateway/own_stage_types.h"
#include "skerry/async/crash_report.h"
#include "skerry/base/check.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/version.h"

namespace skerry::cmd {
namespace {

void add_gateway_flags(CLI::App* command, platform::GatewayCommand& options) {
  command
      ->add_option("--etcd", options.etcd,
                   "URL of the registry, or 'none'; default: platform.etcd, else http://127.0.0.1:2379")
      ->envname("SKERRY_ETCD");
  command
      ->add_option("--etcd-user", options.etcd_user,
                   "name:password for the registry; prefer the variable, since other users can see flags")
      ->envname("SKERRY_ETCD_USER");
  add_etcd_tls_options(*command, options.etcd_tls.ca, options.etcd_tls.cert, options.etcd_tls.key);
  add_registry_option(*command, options.registry);
  command
      ->add_option("--registry-cache", options.registry_cache,
                   "File for the last known instances and issuers' keys, to start during an outage")
      ->envname("SKERRY_REGISTRY_CACHE");
  command->add_option("--kafka", options.kafka, "host:port of the event brokers, for routes that publish")
      ->envname("SKERRY_KAFKA");
  command->add_option("--zone", options.zone, "Zone of this gateway, for services that prefer the same zone")
      ->envname("SKERRY_ZONE");
  command
      ->add_option("--drain-timeout", options.drain_timeout,
                   "How long a stop waits for requests in flight; default: the longest deadline of a route")
      ->envname("SKERRY_DRAIN_TIMEOUT");
  command->add_option("--tls-ca", options.tls.ca, "Call services over TLS, trusting these CAs (PEM)")
      ->envname("SKERRY_TLS_CA");
  command->add_option("--otlp", options.otlp, "URL of the trace collector, or 'none'")
      ->envname("OTEL_EXPORTER_OTLP_ENDPOINT")
      ->capture_default_str();
  add_overlay_option(*command);
}

CLI::App* add_explain_command(CLI::App& gateway, platform::ExplainCommand& options) {
  CLI::App* command =
      gateway.add_subcommand("explain", "Say which route and stages a request takes, without sending it");
  command->footer(
      "Only `auth` may use the network. Secrets appear as their references. Routes that services advertise,\n"
      "and the registry's document, are not considered.");
  command->add_option("REQUEST", options.words, "An optional method, and a URL or a path: GET /api/orders/7")
      ->required()
      ->expected(1, 2);
  command->add_option("-f,--file", options.project_file, "The project file")->capture_default_str();
  command->add_option("-H,--header", options.headers, "A request header as 'Name: value'; repeatable")
      ->allow_extra_args(false);
  command->add_option("--from", options.client, "The client's IP address")->capture_default_str();
  command->add_option("--listener", options.listener, "The listener that accepts the request")->capture_default_str();
  command->add_flag("--all", options.lists_all_routes, "List every route, however many there are");
  return command;
}

}  // namespace

GatewayCommandLine::GatewayCommandLine(CLI::App& command, platform::gateway::Sections settings) : command_(command) {
  options_.settings = std::move(settings);
  add_server_options(command, options_, "127.0.0.1:8080", "");
  command.add_option("FILE", options_.project_file,
                     "The project file with the routes; changes apply without a restart");
  CLI::App* check = command.add_subcommand("check", "Validate a project file without serving it");
  check->footer(
      "It loads secrets and certificates, but neither listens nor connects, so it does not read the\n"
      "registry's document. The exit code is 0, or 2 after the first error.");
  check->add_option("FILE", options_.project_file, "The project file")->required();
  // Only now: CLI11 2.7 refuses an argument whose name a command that it falls through to has too.
  check->fallthrough();
  add_explain_command(command, explain_)->fallthrough();
  command.add_subcommand("reference", "Print the configuration reference as Markdown");
  add_gateway_flags(&command, options_);
}

int GatewayCommandLine::run() const {
  if (command_.got_subcommand("check")) return check_gateway(options_);
  if (command_.got_subcommand("explain")) return explain_request(options_, explain_);
  if (command_.got_subcommand("reference")) return platform::print_gateway_reference();
  if (!options_.project_file.empty()) return run_gateway(options_);
  (command_.get_parent() != nullptr ? command_.get_parent() : &command_)->exit(CLI::RequiredError("FILE"));
  return kWrongUse;
}

}  // namespace skerry::cmd

int skerry::gateway::Program::run(int argc, char** argv) const {
  reserve_standard_descriptors();
  report_crashes();
  std::set<std::string_view> names;
  for (const internal::StageType& type : types_) {
    if (names.insert(type.name).second) continue;
    print_to(stderr, "the program adds two stages named \"{}\"; rename one\n", type.name);
    return cmd::kWrongUse;
  }
  CLI::App app("An API gateway");
  app.set_version_flag("--version", fmt::format("Skerry {}", kVersion));
  app.failure_message(CLI::FailureMessage::help);
  platform::gateway::Sections settings;
  settings.set(platform::gateway::OwnStageTypes{types_});
  cmd::GatewayCommandLine arguments(app, std::move(settings));
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : cmd::kWrongUse;
  }
  return arguments.run();
}
