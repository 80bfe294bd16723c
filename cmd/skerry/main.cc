// SPDX-License-Identifier: Apache-2.0
//
// The command line of `skerry`.
#include <CLI/CLI.hpp>

#include <cstdio>
#include <cstdlib>
#include <optional>
#include <string_view>

#include "cmd/skerry/await/await_command.h"
#include "cmd/skerry/backup/backup_commands.h"
#include "cmd/skerry/check/check_command.h"
#include "cmd/skerry/commit.h"
#include "cmd/skerry/ctl/alerting_commands.h"
#include "cmd/skerry/ctl/console_commands.h"
#include "cmd/skerry/ctl/control_commands.h"
#include "cmd/skerry/ctl/ctl_command.h"
#include "cmd/skerry/ctl/profile_command.h"
#include "cmd/skerry/ctl/release_commands.h"
#include "cmd/skerry/db/db_command.h"
#include "cmd/skerry/deploy/deploy_command.h"
#include "cmd/skerry/dev/dev_command.h"
#include "cmd/skerry/gateway/command_line.h"
#include "cmd/skerry/image/image_command.h"
#include "cmd/skerry/mcp/mcp_command.h"
#include "cmd/skerry/migrate/migrate_command.h"
#include "cmd/skerry/new/new_commands.h"
#include "cmd/skerry/rules/rules_command.h"
#include "cmd/skerry/schema/schema_command.h"
#include "cmd/skerry/server_options.h"
#include "cmd/skerry/sidecar/sidecar_command.h"
#include "cmd/skerry/simulate/simulate_command.h"
#include "cmd/skerry/triggers/triggers_command.h"

#include "platform/dev/dev_process.h"
#include "platform/standalone/standalone_collector.h"
#include "platform/standalone/standalone_dashboard.h"
#include "platform/standalone/standalone_etcd.h"
#include "platform/standalone/standalone_kafka.h"
#include "skerry/async/crash_report.h"
#include "skerry/base/internal/edition.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/version.h"

namespace {

using namespace skerry::cmd;
namespace platform = skerry::platform;

constexpr const char* kRestore = "restore";
constexpr const char* kCheck = "check";
constexpr const char* kSchema = "schema";

void add_allowed_host_option(CLI::App& command, std::vector<std::string>& hosts) {
  command.add_option("--allowed-host", hosts, "A host name that clients may use, besides IP addresses and localhost")
      ->envname("SKERRY_ALLOWED_HOSTS")
      ->delimiter(',')
      ->allow_extra_args(false);
}

void add_kafka_property_options(CLI::App& command, platform::DevOptions& options) {
  command.add_option("--kafka-config", options.kafka_config, "File of Kafka client properties for the services")
      ->envname("SKERRY_KAFKA_CONFIG");
  command.add_option("--kafka-property", options.kafka_properties, "A Kafka client property as KEY=VALUE; repeatable")
      ->allow_extra_args(false);
}

CLI::App* add_new_command(CLI::App& app, platform::scaffold::NewOptions& options) {
  CLI::App* command = app.add_subcommand("new", "Create the project of a new service");
  command->add_option("NAME", options.name, "Name of the service and of its directory")->required();
  command->add_option("--kind", options.kind, "http, grpc or events")->capture_default_str();
  command->add_option("--git-url", options.git_url, "Repository from which to build Skerry if it is not installed");
  command->add_option("--git-tag", options.git_tag, "Tag or commit in that repository");
  command->add_flag("--empty", options.is_empty, "Create no service; `skerry add` adds them")->excludes("--kind");
  return command;
}

CLI::App* add_add_command(CLI::App& app, platform::scaffold::AddOptions& options) {
  CLI::App* command = app.add_subcommand("add", "Add a service to the project in or above the current directory");
  command->add_option("NAME", options.name, "Name of the service and of its directory in services/")->required();
  command->add_option("--kind", options.kind, "http, grpc or events")->capture_default_str();
  command->add_flag("--no-edit", options.no_edit,
                    "Print the lines for skerry.yaml and CMakeLists.txt instead of adding them");
  return command;
}

void add_project_file_commands(CLI::App& app, std::string& file) {
  CLI::App* check = app.add_subcommand(kCheck, "Report all mistakes in a project file, without starting anything");
  check->add_flag("--programs")
      ->description("Also run each program with --describe, and compare the answer with the file");
  check->add_option("FILE", file, "The project file")->capture_default_str();
  check->footer(
      "Needs the variables and files that FILE names, but no network. Exit codes: 0 if there are at most warnings, 2 "
      "if there is a mistake. A mistake can hide others, so check again after correcting it.");
  app.add_subcommand(kSchema, "Print the JSON Schema of the project file, for editors");
}

CLI::App* add_deploy_command(CLI::App& app, platform::DeployOptions& options) {
  CLI::App* command = app.add_subcommand("deploy", "Print a project's manifests for Kubernetes or Knative");
  command->footer(kDeployNotes);
  command->add_option("FILE", options.project_file, "The project file, skerry.yaml")->required();
  command->add_option("--image", options.image, "Each service's image, such as registry.example/{name}:1.0")
      ->required();
  command->add_option("--platform-image", options.platform_image, "Skerry's image; default: --image, named skerry");
  command->add_option("--namespace", options.namespace_name, "The project's namespace")->capture_default_str();
  command->add_option("--secret", options.secret, "The Secret with the values that FILE refers to")
      ->capture_default_str();
  command->add_flag("--knative", options.knative, "Use Knative services and triggers instead of KEDA");
  command->add_option("--prometheus", options.prometheus,
                      "URL of Prometheus for KEDA; default: the embedded collector");
  command->add_option("--issuer", options.issuer, "A cert-manager Issuer for mutual TLS; default: a new CA");
  command->add_option("--volume-size", options.volume_size, "Size of each persistent volume")->capture_default_str();
  command
      ->add_option("--env", options.env,
                   "NAME, NAME=VALUE or NAME=file:PATH for the gateway, the collector and the services; repeatable")
      ->allow_extra_args(false);
  command
      ->add_option("--not-secret", options.not_secret,
                   "A key or variable whose value only looks like a secret; repeatable")
      ->allow_extra_args(false);
  command->add_option("--chart", options.chart, "Write a Helm chart into this directory instead");
  command->add_option("--chart-version", options.chart_version, "The chart's version")
      ->capture_default_str()
      ->needs("--chart");
  command->add_flag("--env-secrets", options.env_secrets, "Print only the Secrets with the values of each env_file")
      ->excludes("--chart");
  return command;
}

CLI::App* add_image_command(CLI::App& app, platform::ImageOptions& options) {
  CLI::App* command = app.add_subcommand("image", "Build a project's container images, without a container engine");
  command->footer(kImageNotes);
  command->add_option("FILE", options.project_file, "The project file, skerry.yaml")->required();
  command->add_option("NAME", options.names, "A service, or skerry for the platform; default: all");
  command->add_option("--image", options.image, "Each image's name, such as registry.example/{name}:1.0")
      ->capture_default_str();
  command->add_option("--output", options.output, "Directory for the archives")->capture_default_str();
  command
      ->add_option("--copy", options.copies, "SOURCE:/PATH, a file or directory for the services' images; repeatable")
      ->allow_extra_args(false);
  return command;
}

class ClusterCommands {
 public:
  explicit ClusterCommands(CLI::App& app)
      : deploy_(add_deploy_command(app, deploy_options_)),
        image_(add_image_command(app, image_options_)),
        await_(app.add_subcommand("await", "Wait in a pod until Jobs are complete and Services are ready")) {
    await_->add_option("TARGET", targets_, "The name of a Job, or HOST:PORT")->required();
  }

  std::optional<int> run() const {
    if (deploy_->parsed()) return run_deploy(deploy_options_);
    if (image_->parsed()) return run_image(image_options_);
    if (await_->parsed()) return run_await(targets_);
    return std::nullopt;
  }

 private:
  platform::DeployOptions deploy_options_;
  platform::ImageOptions image_options_;
  std::vector<std::string> targets_;
  CLI::App* deploy_;
  CLI::App* image_;
  CLI::App* await_;
};

CLI::App* add_dev_command(CLI::App& app, platform::DevOptions& options) {
  CLI::App* command = options.is_production
                          ? app.add_subcommand("run", "Run a project file in production, on one machine or a few")
                          : app.add_subcommand("dev", "Run the platform and the services of a project file");
  command->add_option("FILE", options.project_file, "The project file, skerry.yaml")->required();
  command->add_option("--data", options.data, "Data directory; default: .skerry next to FILE");
  if (!options.is_production) {
    command->add_flag("--watch", options.watch, "Rebuild and restart a service when its sources change");
  }
  command->add_option("--listen", options.listen, "Address of the gateway; default: 127.0.0.1:8080");
  command->add_option("--apply", options.apply, "Apply changed services when FILE is saved, or on `skerry ctl apply`")
      ->check(CLI::IsMember({"auto", "manual"}))
      ->capture_default_str();
  command->add_option("--output", options.output, "Format of the combined log")
      ->check(CLI::IsMember({"text", "json"}))
      ->capture_default_str();
  command->add_flag("--cgroups", options.uses_cgroups,
                    "Enforce limits of memory and CPU, below the cgroup that skerry starts in");
  command->add_option("--ports")
      ->description("auto: pick free ports for all servers")
      ->type_name("TEXT")
      ->check(CLI::IsMember({"auto"}));
  command->add_option("--etcd", options.etcd, "URL of an external registry")->envname("SKERRY_ETCD");
  command->add_option("--kafka", options.kafka, "host:port of an external event broker")->envname("SKERRY_KAFKA");
  add_registry_option(*command, options.registry);
  add_etcd_tls_options(*command, options.etcd_ca, options.etcd_cert, options.etcd_key);
  add_kafka_property_options(*command, options);
  command->add_option("--dashboard-listen", options.dashboard_listen,
                      "Address of the dashboard; beyond loopback it asks for a token");
  add_allowed_host_option(*command, options.allowed_hosts);
  if (options.is_production) add_host_options(*command, options);
  command->footer(options.is_production
                      ? "Exit codes: 0 after a graceful stop, 1 if the platform fails or a program is missing, 2 for "
                        "an invalid command line or project file. Services that fail are restarted."
                      : "Exit codes: 0 after a graceful stop, 1 if the platform fails, a program is missing or every "
                        "service fails to start, 2 for an invalid command line or project file.");
  return command;
}

void add_overlay_options(CLI::App& app) {
  for (const char* command : {kCheck, "dev", "run", "deploy", "image", "collector", "dashboard", "migrate"})
    add_overlay_option(*app.get_subcommand(command));
}

CLI::App* add_etcd_command(CLI::App& app, platform::EtcdCommand& options, std::string& snapshot) {
  CLI::App* command = app.add_subcommand("etcd", "Run a standalone registry (etcd v3 API)");
  add_server_options(*command, options, "127.0.0.1:2379", ".skerry/etcd");
  command
      ->add_option("--auth-token-ttl", options.auth_token_ttl_seconds,
                   "Seconds after its last use until an auth token expires")
      ->check(CLI::Range(1, 1'000'000'000))
      ->capture_default_str();
  command
      ->add_option("--quota-backend-bytes", options.quota_bytes,
                   "Store size at which writes are rejected until keys are deleted and the alarm is disarmed")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  command->add_option("--bcrypt-cost", options.bcrypt_cost, "Password hashing cost; each step doubles the work")
      ->check(CLI::Range(4, 31))
      ->capture_default_str();
  command
      ->add_option("--advertise,--advertise-client-urls", options.advertise,
                   "Comma-separated URLs at which clients reach this server; default: the listening address")
      ->delimiter(',')
      ->allow_extra_args(false);
  command->add_option("--max-txn-ops", options.max_txn_operations, "Maximum number of operations in a transaction")
      ->check(CLI::Range(1, 1'000'000))
      ->capture_default_str();
  command->add_option("--max-request-bytes", options.max_request_bytes, "Maximum size of a write request")
      ->check(CLI::Range(std::size_t{1024}, platform::etcd::kLargestRequestBytes))
      ->capture_default_str();
  CLI::App* restore =
      command->add_subcommand(kRestore, "Create the data directory from an `etcdctl snapshot save` file");
  restore->fallthrough();
  restore->add_option("FILE", snapshot, "A snapshot from Skerry or from etcd")->required();
  return command;
}

CLI::App* add_kafka_command(CLI::App& app, platform::KafkaCommand& options) {
  CLI::App* command = app.add_subcommand("kafka", "Run a standalone event broker (Kafka protocol)");
  add_server_options(*command, options, "127.0.0.1:9092", ".skerry/kafka");
  command->add_option("--advertise", options.advertise,
                      "host:port to advertise to clients; default: the address that the client connected to");
  command->add_flag("!--no-auto-create", options.auto_create_topics, "Do not create topics automatically");
  command->add_option("--partitions", options.default_partitions, "Default partition count for new topics")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  command->add_option("--retention-ms", options.retention_ms, "How long to retain records; -1 means forever")
      ->capture_default_str();
  command->add_option("--retention-bytes", options.retention_bytes, "Bytes to retain per partition; -1 means unlimited")
      ->capture_default_str();
  command->add_flag("!--page-cache-only", options.flush,
                    "Acknowledge writes without fsync, as Kafka does by default; a power failure loses records");
  command
      ->add_option("--group-initial-delay-ms", options.group_initial_delay_ms,
                   "How long a new group waits for more members")
      ->check(CLI::Range(0, 60'000))
      ->capture_default_str();
  command
      ->add_option("--maintenance-interval-ms", options.maintenance_interval_ms,
                   "Time between two rounds of retention and compaction")
      ->check(CLI::Range(10, 86'400'000))
      ->capture_default_str();
  for (const auto& [key, value, upper_bound, description] : platform::kafka::kLimitSettings) {
    const std::string help(description.substr(0, description.rfind('.')));
    command->add_option(platform::kafka::limit_flag(key), options.limits.*value, help)
        ->check(CLI::Range(std::size_t{1}, upper_bound))
        ->capture_default_str();
  }
  command->add_flag("--sasl", options.sasl, "Require a login: SCRAM-SHA-256, SCRAM-SHA-512, or PLAIN over TLS");
  command->add_option("--users", options.users_file, "File with one NAME=PASSWORD per line; implies --sasl")
      ->envname("SKERRY_KAFKA_USERS");
  command->add_option("--super-user", options.super_users, "A user who may manage users with kafka-configs; repeatable")
      ->allow_extra_args(false);
  return command;
}

CLI::App* add_collector_command(CLI::App& app, platform::CollectorCommand& options) {
  CLI::App* command = app.add_subcommand("collector", "Run a standalone collector of traces, metrics and logs");
  add_server_options(*command, options, "127.0.0.1:4317", ".skerry/traces");
  command->add_option("FILE", options.project_file, "A project file with a telemetry section");
  command->add_option("--listen-http", options.listen_http, "Address for OTLP over HTTP")->capture_default_str();
  command->add_option("--listen-query", options.listen_query, "Address for the query APIs")->capture_default_str();
  add_allowed_host_option(*command, options.allowed_hosts);
  add_registry_option(*command, options.registry);
  command
      ->add_option("--etcd", options.etcd,
                   "URL of the registry whose services are scraped, or 'none'; default: platform.etcd, else none")
      ->envname("SKERRY_ETCD");
  command
      ->add_option("--etcd-user", options.etcd_user,
                   "name:password for the registry; prefer the variable, since other users can see flags")
      ->envname("SKERRY_ETCD_USER");
  add_etcd_tls_options(*command, options.etcd_tls.ca, options.etcd_tls.cert, options.etcd_tls.key);
  return command;
}

CLI::App* add_dashboard_command(CLI::App& app, platform::DashboardCommand& options) {
  CLI::App* command = app.add_subcommand("dashboard", "Run a standalone dashboard");
  add_server_options(*command, options, "127.0.0.1:8000", ".skerry/dashboard");
  command->add_option("FILE", options.project_file, "A project file with a platform section");
  add_allowed_host_option(*command, options.allowed_hosts);
  command->add_option("--etcd", options.etcd, "URL of the registry; default: platform.etcd, else http://127.0.0.1:2379")
      ->envname("SKERRY_ETCD");
  add_etcd_tls_options(*command, options.etcd_tls.ca, options.etcd_tls.cert, options.etcd_tls.key);
  add_registry_option(*command, options.registry);
  command->add_option("--kafka", options.kafka, "host:port of the event broker; default: platform.kafka, else none")
      ->envname("SKERRY_KAFKA");
  command->add_option("--collector", options.collector, "URL of the collector's query port")->capture_default_str();
  command->add_option("--gateway", options.gateway, "URL of a gateway");
  command->add_option("--gateway-admin", options.gateway_admin, "URL of that gateway's admin listener");
  return command;
}

CLI::App* add_rules_command(CLI::App& app, RulesOptions& options) {
  CLI::App* command = app.add_subcommand("rules", "Print, validate and test alerting and recording rules");
  command->require_subcommand(1);
  command->add_subcommand("print", "Print the rules for a project's services as a Prometheus rule file")
      ->add_option("FILE", options.project_file, "The project file; default: skerry.yaml");
  CLI::App* check = command->add_subcommand("check", "Validate rule files");
  CLI::Option* files = check->add_option("FILE", options.files, "A Prometheus rule file");
  check->add_flag("--logs", options.are_for_logs, "The expressions in FILE are LogQL")->needs(files);
  check->add_option("--project", options.project_file, "Validate this project file and the rule files that it names");
  check->require_option();
  command->add_subcommand("test", "Run unit tests of rules")
      ->add_option("FILE", options.files, "A test file in the format of promtool")
      ->required();
  return command;
}

CLI::App* add_mcp_command(CLI::App& app, platform::DashboardArguments& arguments) {
  CLI::App* command = app.add_subcommand(
      "mcp", "Serve services, logs, traces and problems to a coding assistant (Model Context Protocol on stdio)");
  add_dashboard_options(*command, arguments);
  return command;
}

CLI::App* add_migrate_command(CLI::App& app, MigrateCommand& options) {
  CLI::App* command = app.add_subcommand("migrate", "Move a stopped system's data to PostgreSQL, Kafka and etcd");
  command->footer(kMigrateNotes);
  command->add_option("FILE", options.system.project_file, "The project file")->capture_default_str();
  command->add_option("--data", options.system.data, "Data directory; default: .skerry next to FILE");
  command->add_option("--database", options.targets.database,
                      "Move the SQLite databases to this postgres:// URL; PGPASSWORD and ~/.pgpass apply");
  command->add_option("--kafka", options.targets.kafka, "Move the topics and the groups' positions to this host:port");
  command->add_option("--etcd", options.targets.etcd, "Move the registry's keys to this URL; SKERRY_ETCD_USER applies");
  command->add_flag("--dry-run", options.dry_run, "Check both sides and say what would move, without writing");
  command->add_flag("--replace", options.replaces_rows, "Delete the rows that the services' schemas already hold");
  command->add_option("--schema", options.schemas, "SERVICE=SCHEMA, for a service that chooses its schema; repeatable")
      ->allow_extra_args(false);
  command->add_option("--skip-table", options.skipped_tables, "SERVICE.TABLE to leave behind; repeatable")
      ->allow_extra_args(false);
  command->add_option("--timeout", options.timeout, "How long a target may take to answer")->capture_default_str();
  add_etcd_tls_options(*command, options.system.etcd_ca, options.system.etcd_cert, options.system.etcd_key);
  add_kafka_property_options(*command, options.system);
  return command;
}

int run_rules_command(const CLI::App& command, const RulesOptions& options) {
  if (command.got_subcommand("print"))
    return print_rules(options.project_file.empty() ? "skerry.yaml" : options.project_file);
  if (command.got_subcommand("check")) return check_rules(options);
  return test_rules(options.files);
}

int run_dev_command(const CLI::App& command, platform::DevOptions options) {
  options.free_ports = command.count("--ports") > 0;
  if (options.etcd == "") options.etcd.reset();
  if (options.kafka == "") options.kafka.reset();
  return platform::run_dev(std::move(options));
}

void list_service_commands(CLI::App& app) {
  app.add_subcommand("sidecar", "Run a program in any language as a service");
  app.add_subcommand("triggers", "Deliver events to the HTTP endpoints of a project file's triggers");
}

std::optional<int> run_service_command(int argc, char** argv) {
  const std::string_view command = argc > 1 ? argv[1] : "";
  if (command == "sidecar") return run_sidecar({argv + 2, argv + argc});
  if (command == "triggers") return run_triggers_command({argv + 2, argv + argc});
  return std::nullopt;
}

bool accepts_environment() {
  const skerry::Result<> accepted = skerry::edition::check_variable();
  if (!accepted) skerry::print_to(stderr, "skerry: {}\n", accepted.error().message());
  return accepted.has_value();
}

std::string version_text() {
  const std::string commit = source_commit();
  return std::string(skerry::kVersion) + (commit.empty() ? "" : " (commit " + commit + ")");
}

void set_up_top_level(CLI::App& app) {
  app.set_version_flag("--version", version_text());
  app.require_subcommand(1);
  app.failure_message(CLI::FailureMessage::help);
}

// Returns the exit code if the command line needs no further work.
std::optional<int> parse_arguments(CLI::App& app, int argc, char** argv) {
  // The parser would only say that a command is required.
  if (const auto misspelt = misspelt_command(app, argc, argv)) {
    skerry::print_to(stderr, "{}\n", *misspelt);
    return kWrongUse;
  }
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? 0 : kWrongUse;
  }
  return std::nullopt;
}

/// The exit code of the group whose command was parsed, if any.
template <class... Groups>
std::optional<int> run_parsed(Groups&... groups) {
  std::optional<int> exit_code;
  (void)((exit_code = groups.run()) || ...);
  return exit_code;
}

}  // namespace

int main(int argc, char** argv) {
  skerry::reserve_standard_descriptors();
  skerry::report_crashes();
  if (!accepts_environment()) return kWrongUse;
  if (const std::optional<int> exit_code = run_service_command(argc, argv)) return *exit_code;
  CLI::App app("Skerry: a microservices platform in one process", "skerry");
  set_up_top_level(app);

  platform::scaffold::NewOptions project;
  CLI::App* new_command = add_new_command(app, project);
  platform::scaffold::AddOptions added;
  CLI::App* add_command = add_add_command(app, added);
  SimulateCommand simulate(app);
  std::string checked_file = "skerry.yaml";
  add_project_file_commands(app, checked_file);
  platform::DevOptions dev;
  CLI::App* dev_command = add_dev_command(app, dev);
  platform::DevOptions production = production_defaults();
  add_dev_command(app, production);
  ClusterCommands cluster(app);
  platform::EtcdCommand etcd;
  std::string snapshot;
  CLI::App* etcd_command = add_etcd_command(app, etcd, snapshot);
  platform::KafkaCommand kafka;
  CLI::App* kafka_command = add_kafka_command(app, kafka);
  platform::CollectorCommand collector;
  CLI::App* collector_command = add_collector_command(app, collector);
  CLI::App* gateway_command = app.add_subcommand("gateway", "Run a standalone API gateway");
  GatewayCommandLine gateway(*gateway_command);
  platform::DashboardCommand dashboard;
  CLI::App* dashboard_command = add_dashboard_command(app, dashboard);
  list_service_commands(app);

  CtlArguments ctl;
  ctl.add_to(app);
  AlertingCommands alerting(app);
  ConsoleCommands console(app);
  ControlCommands control(app);
  ReleaseCommands releases(app);
  ProfileCommand profile(app);
  BackupCommands backups(app);
  DbCommand db(app);
  MigrateCommand migrate;
  CLI::App* migrate_command = add_migrate_command(app, migrate);
  RulesOptions rules;
  CLI::App* rules_command = add_rules_command(app, rules);
  platform::DashboardArguments mcp;
  CLI::App* mcp_command = add_mcp_command(app, mcp);
  add_overlay_options(app);

  if (const std::optional<int> exit_code = parse_arguments(app, argc, argv)) return *exit_code;
  if (new_command->parsed()) return run_new(project);
  if (add_command->parsed()) return run_add(added);
  if (app.got_subcommand(kCheck)) return run_check(checked_file, app.get_subcommand(kCheck)->count("--programs") > 0);
  if (app.got_subcommand(kSchema)) return print_schema();
  if (dev_command->parsed()) return run_dev_command(*dev_command, dev);
  if (app.got_subcommand("run")) return run_dev_command(*app.get_subcommand("run"), production);
  if (etcd_command->got_subcommand(kRestore)) return restore_etcd(etcd, snapshot);
  if (etcd_command->parsed()) return run_etcd(etcd);
  if (kafka_command->parsed()) return run_kafka(kafka);
  if (collector_command->parsed()) return run_collector(collector);
  if (gateway_command->parsed()) return gateway.run();
  if (dashboard_command->parsed()) return run_dashboard(dashboard);
  if (rules_command->parsed()) return run_rules_command(*rules_command, rules);
  if (migrate_command->parsed()) return run_migrate(migrate);
  if (mcp_command->parsed()) return serve_mcp(mcp);
  const auto code = run_parsed(simulate, cluster, console, control, releases, profile, alerting, backups, db);
  return code ? *code : run_ctl(ctl);
}
