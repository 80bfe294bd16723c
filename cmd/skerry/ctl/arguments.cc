// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/arguments.h"

#include <CLI/CLI.hpp>
#include <fmt/core.h>

#include <algorithm>

#include "cmd/skerry/ctl/conventions.h"
#include "cmd/skerry/ctl/discovery_arguments.h"

#include "platform/operations/dead_letter_admin.h"
#include "skerry/process/options.h"
#include "skerry/saga/progress.h"

namespace skerry::cmd {
namespace {

void add_limit(CLI::App& command, std::size_t& limit) {
  command.add_option("--limit", limit, "Maximum number of entries to show")
      ->check(CLI::Range(std::size_t{1}, platform::kMaxListed))
      ->capture_default_str();
}

void add_broker_options(CLI::App& command, platform::CtlOptions& options) {
  add_common_options(command, options);
  command.add_option("--kafka", options.kafka,
                     "host:port of the event broker; default: SKERRY_KAFKA, then endpoints.json");
  command.add_option("--kafka-config", options.kafka_config,
                     "File of Kafka client properties, such as TLS and SASL settings (default: SKERRY_KAFKA_CONFIG)");
  command.add_option("--kafka-property", options.kafka_properties, "A Kafka client property; may be repeated")
      ->type_name("KEY=VALUE")
      ->allow_extra_args(false);
}

template <class Arguments>
std::optional<Arguments> broker_arguments(const CLI::App* command, Arguments arguments) {
  if (command == nullptr || !command->parsed()) return std::nullopt;
  if (arguments.kafka.empty()) arguments.kafka = process_variable("SKERRY_KAFKA").value_or("");
  return arguments;
}

void add_etcd_options(CLI::App& command, platform::CtlOptions& options) {
  command.add_option("--etcd", options.etcd, "URL of the registry; default: SKERRY_ETCD, then endpoints.json");
  command.add_option("--etcd-ca", options.etcd_ca, "CA certificates (PEM) of the registry (default: SKERRY_ETCD_CA)");
  command.add_option("--etcd-cert", options.etcd_cert, "Client certificate (PEM) (default: SKERRY_ETCD_CERT)");
  command.add_option("--etcd-key", options.etcd_key, "Client key (PEM) (default: SKERRY_ETCD_KEY)");
}

void add_instance_registry_option(CLI::App& command, platform::CtlOptions& options) {
  command.add_option("--registry", options.registry,
                     "URL of a registry of instances other than etcd (default: SKERRY_REGISTRY)");
}

void read_etcd_variables(platform::CtlOptions& options) {
  // An explicit --etcd is not overridden by a variable.
  if (options.registry.empty() && options.etcd.empty())
    options.registry = process_variable("SKERRY_REGISTRY").value_or("");
  if (options.etcd.empty()) options.etcd = process_variable("SKERRY_ETCD").value_or("");
  if (options.etcd_ca.empty()) options.etcd_ca = process_variable("SKERRY_ETCD_CA").value_or("");
  if (options.etcd_cert.empty()) options.etcd_cert = process_variable("SKERRY_ETCD_CERT").value_or("");
  if (options.etcd_key.empty()) options.etcd_key = process_variable("SKERRY_ETCD_KEY").value_or("");
}

// Every mutating command must select its targets, by id or with --all.
void add_selection(CLI::App& command, std::vector<std::string>& ids, bool& all, const std::string& what) {
  CLI::Option_group* selection = command.add_option_group("selection", "Specify ids or --all");
  selection->add_option("ID", ids, what);
  selection->add_flag("--all", all, "Select all entries");
  selection->require_option(1);
}

void add_letter_filter(CLI::App& command, platform::LetterFilter& filter) {
  const auto add = [&command](const char* name, std::optional<std::string>& field, const char* what) {
    command.add_option_function<std::string>(
               name, [&field](const std::string& text) { field = text; }, what)
        ->needs("GROUP");
  };
  add("--type", filter.type, "Only events of this type; a final * matches any rest");
  add("--key", filter.key, "Only events with this key");
  add("--reason", filter.reason, "Only this reason: not-an-event, unknown-type, failed, permanent or held");
  add("--error", filter.error, "Only letters whose error contains this text");
  add("--from,--since", filter.from, "Only letters from this time on: RFC 3339, or an age such as 2h");
  add("--to", filter.to, "Only letters before this time");
}

void add_dead_tasks(CLI::App& dlq, DeadLetterArguments& options) {
  constexpr const char* kIdHelp = "The task's ID, as `list` shows it";
  CLI::App* tasks = dlq.add_subcommand("tasks", "Manage the dead tasks of work queues");
  tasks->require_subcommand(1);
  const auto add = [&](const char* name, const char* what, DeadLetterAction action) {
    CLI::App* command = tasks->add_subcommand(name, what);
    add_broker_options(*command, options);
    command->add_option("--amqp", options.amqp, "URL of RabbitMQ, if the queues are there (default: SKERRY_AMQP)");
    command->add_option("QUEUE", options.queue, "The work queue")->required(action != DeadLetterAction::kList);
    command->preparse_callback([&options, action](std::size_t) {
      options.tasks = true;
      options.action = action;
    });
    return command;
  };
  add_limit(*add("list", "List the queues with dead tasks, or the dead tasks of one queue", DeadLetterAction::kList),
            options.limit);
  CLI::App* show = add("show", "Show the error and data of dead tasks", DeadLetterAction::kShow);
  show->add_option("ID", options.ids, kIdHelp)->required();
  for (CLI::App* command : {add("redrive", "Send dead tasks back to their queue", DeadLetterAction::kRedrive),
                            add("discard", "Discard dead tasks without running them", DeadLetterAction::kDiscard)}) {
    add_selection(*command, options.ids, options.all, kIdHelp);
  }
}

std::string check_letter_id(const std::string& text) {
  const auto id = platform::parse_letter_id(text);
  return id ? std::string() : id.error().message();
}

std::string check_state(const std::string& text) {
  if (saga::parse_state(text)) return {};
  return "expected running, compensating, stuck, completed or cancelled, got " + text;
}

}  // namespace

void CtlArguments::add_to(CLI::App& app) {
  CLI::App* ctl = app.add_subcommand("ctl", "Inspect and manage a running system");
  ctl->require_subcommand(1);
  config_command_ = add_config_command(*ctl, config_, [this](CLI::App& command) {
    add_common_options(command, config_);
    add_etcd_options(command, config_);
  });
  add_dead_letters(*ctl);
  add_waiting_commands(*ctl, waiting_);
  group_command_ = add_group_command(*ctl, group_, [this](CLI::App& one) { add_broker_options(one, group_); });
  replay_command_ = add_replay_command(*ctl, replay_, [this](CLI::App& one) { add_broker_options(one, replay_); });
  add_catch_up(*ctl);
  schemas_command_ = add_schemas_command(*ctl, schemas_, [this](CLI::App& one) { add_broker_options(one, schemas_); });
  add_keys(*ctl);
  add_sagas(*ctl);
  add_jobs(*ctl);
  add_gateway(*ctl);
  analyze_command_ = add_analyze_command(*ctl, analyze_);
  add_discovery_commands(*ctl, discovery_, [this](CLI::App& command) {
    add_common_options(command, discovery_);
    add_etcd_options(command, discovery_);
    add_instance_registry_option(command, discovery_);
  });
  services_command_ = ctl->get_subcommand("services");
  instances_command_ = ctl->get_subcommand("instances");
  add_query(*ctl);
  add_delete_series(*ctl);
  add_logs(*ctl);
}

void CtlArguments::add_dead_letters(CLI::App& ctl) {
  DeadLetterArguments& options = dead_letters_;
  dead_letter_command_ =
      ctl.add_subcommand("dlq", "Manage dead letters: events that a consumer group failed to handle");
  dead_letter_command_->require_subcommand(1);
  const auto add = [&](const char* name, const char* what, DeadLetterAction action) {
    CLI::App* command = dead_letter_command_->add_subcommand(name, what);
    add_broker_options(*command, options);
    command->preparse_callback([&options, action](std::size_t) { options.action = action; });
    auto* topic = command->add_option("TOPIC", options.topic, "The topic that the events were published to");
    auto* group = command->add_option("GROUP", options.group, "The consumer group that failed to handle the events");
    if (action == DeadLetterAction::kList) return command;
    topic->required();
    group->required();
    return command;
  };
  CLI::App* list = add("list", "List the queues, or the dead letters in one queue", DeadLetterAction::kList);
  add_limit(*list, options.limit);
  add_letter_filter(*list, options.filter);
  CLI::App* show = add("show", "Show the reason, origin, headers and data of dead letters", DeadLetterAction::kShow);
  show->add_option("ID", options.ids, "PARTITION:OFFSET, as `list` shows it")
      ->required()
      ->check(check_letter_id, "", "");
  for (CLI::App* command : {add("redrive", "Send dead letters back to this group", DeadLetterAction::kRedrive),
                            add("discard", "Discard dead letters without handling them", DeadLetterAction::kDiscard)}) {
    add_selection(*command, options.ids, options.all, "PARTITION:OFFSET, as `list` shows it");
    command->get_option("ID")->check(check_letter_id, "", "");
    add_letter_filter(*command, options.filter);
  }
  dead_letter_command_->get_subcommand("redrive")->add_flag(
      "--out-of-order", options.out_of_order, "Also send letters that later events of their key have overtaken");
  CLI::App* release =
      add("release", "Stop holding a key, so that its later events are handled", DeadLetterAction::kRelease);
  release->add_option("KEY", options.key, "The record key")->required();
  add_dead_tasks(*dead_letter_command_, options);
}

void CtlArguments::add_catch_up(CLI::App& ctl) {
  catch_up_command_ = ctl.add_subcommand("catch-up", "Replay the events that a service's restored database lacks");
  CLI::App& command = *catch_up_command_;
  add_broker_options(command, catch_up_);
  add_etcd_options(command, catch_up_);
  add_instance_registry_option(command, catch_up_);
  command.add_option("SERVICE", catch_up_.service, "The service, which must be running")->required();
  CLI::Option* dry_run = command.add_flag("--dry-run", catch_up_.dry_run, "Only show what is missing");
  command.add_flag("--dismiss", catch_up_.dismiss, "Replay nothing, and stop reporting the events")->excludes(dry_run);
  command.add_flag("--accept-loss", catch_up_.accept_loss, "Replay even if some events are too old to be recovered");
}

void CtlArguments::add_keys(CLI::App& ctl) {
  constexpr int kMaxValidDays = 36'500;
  keys_command_ = ctl.add_subcommand("keys", "Issue, list and revoke API keys");
  keys_command_->require_subcommand(1);
  const auto add = [this](const char* name, const char* what, KeysAction action) {
    CLI::App* command = keys_command_->add_subcommand(name, what);
    add_common_options(*command, keys_);
    add_etcd_options(*command, keys_);
    command->preparse_callback([this, action](std::size_t) { keys_.action = action; });
    return command;
  };
  CLI::App* issue = add("issue", "Create a key and print it; only its hash is stored", KeysAction::kIssue);
  issue->add_option("SUBJECT", keys_.subject, "The caller that the key identifies")->required();
  issue->add_option("--scope", keys_.scopes, "A scope of the key; may be repeated")->allow_extra_args(false);
  issue->add_option("--role", keys_.roles, "A role of the key; may be repeated")->allow_extra_args(false);
  issue->add_option("--days", keys_.valid_days, "Days until the key expires; default: never")
      ->check(CLI::Range(1, kMaxValidDays));
  add("list", "List the keys", KeysAction::kList)->add_option("SUBJECT", keys_.subject, "Only this caller's keys");
  CLI::App* revoke = add("revoke", "Revoke keys; running gateways refuse them at once", KeysAction::kRevoke);
  revoke->add_option("ID", keys_.ids, "The key's ID, as `list` shows it")->required();
}

void CtlArguments::add_sagas(CLI::App& ctl) {
  SagaArguments& options = sagas_;
  saga_command_ = ctl.add_subcommand("saga", "Inspect and manage running and stuck sagas");
  saga_command_->require_subcommand(1);
  const auto add = [&](const char* name, const char* what, SagaAction action) {
    CLI::App* command = saga_command_->add_subcommand(name, what);
    add_common_options(*command, options);
    add_etcd_options(*command, options);
    add_instance_registry_option(*command, options);
    command->add_option("--service", options.service, "The service to query; default: all services with sagas");
    command->preparse_callback([&options, action](std::size_t) { options.action = action; });
    return command;
  };
  const auto add_filters = [&](CLI::App& command, const std::string& of) {
    command.add_option("--saga", options.saga, of + "of this definition");
    command.add_option("--state", options.state, of + "in this state")->check(check_state, "", "");
  };
  CLI::App* list = add("list", "List sagas, newest first", SagaAction::kList);
  add_filters(*list, "Only sagas ");
  add_limit(*list, options.limit);
  CLI::App* show = add("show", "Show the data, steps, errors and trace id of sagas", SagaAction::kShow);
  show->add_option("ID", options.ids, "The saga's id")->required();
  CLI::App* retry = add("retry", "Retry waiting or stuck sagas and reset their attempt count", SagaAction::kRetry);
  CLI::App* compensate = add("compensate", "Cancel sagas and compensate their steps", SagaAction::kCompensate);
  compensate->add_option("--reason", options.reason, "The reason to record with the sagas");
  for (CLI::App* command : {retry, compensate}) {
    add_selection(*command, options.ids, options.all, "The saga's id");
    command->get_option("--all")->description("Select all stuck sagas, or all that match --state");
    add_filters(*command, "With --all: only sagas ");
  }
}

void CtlArguments::add_jobs(CLI::App& ctl) {
  jobs_command_ = ctl.add_subcommand("jobs", "List, pause and run recurring jobs");
  jobs_command_->require_subcommand(0, 1);
  const auto add_options = [this](CLI::App& command) {
    add_common_options(command, jobs_);
    add_etcd_options(command, jobs_);
    add_instance_registry_option(command, jobs_);
    command.add_option("--service", jobs_.service, "The service to query; default: all services with jobs");
  };
  add_options(*jobs_command_);
  add_options(*jobs_command_->add_subcommand("list", "List the jobs with their next and last runs (the default)"));
  const auto add = [&](const char* name, const char* what) {
    CLI::App* command = jobs_command_->add_subcommand(name, what);
    add_options(*command);
    command->add_option("JOB", jobs_.name, "The job's name")->required();
    command->preparse_callback([this, name](std::size_t) { jobs_.action = name; });
    return command;
  };
  add_limit(*add("history", "List the runs of a job, newest first"), jobs_.limit);
  add("pause", "Start no more scheduled runs of a job, on any instance");
  add("resume", "Continue a paused job at its next time");
  add("run", "Run a job now, even if it is paused; does not wait for the run");
}

void CtlArguments::add_gateway(CLI::App& ctl) {
  gateway_command_ =
      ctl.add_subcommand("gateway", "Show and switch a gateway's limits, breakers and health checks; purge its cache");
  const auto add_target = [this](CLI::App& command) {
    add_common_options(command, gateway_);
    command.add_option("--admin", gateway_.admin, "URL of the gateway's admin listener; default: endpoints.json");
  };
  add_target(*gateway_command_);
  gateway_command_->add_option("--kind", gateway_.kind, "Only this kind, such as circuit_breaker");
  gateway_command_->add_option("--name", gateway_.name, "Only this route, upstream or instance");
  const auto add = [&](const char* name, const char* what) {
    CLI::App* command = gateway_command_->add_subcommand(name, what);
    add_target(*command);
    command->add_option("KIND", gateway_.kind, "The kind, as `skerry ctl gateway` shows it")->required();
    return command;
  };
  // An empty name would select all, for example because of an unset shell variable.
  const auto add_name = [this](CLI::App& command) {
    return command.add_option("NAME", gateway_.name, "The name, or its part before the @")
        ->check([](const std::string& name) { return std::string(name.empty() ? "must not be empty" : ""); }, "", "");
  };
  for (const bool on : {true, false}) {
    CLI::App* command = on ? add("enable", "Switch mechanisms on") : add("disable", "Switch mechanisms off");
    command->preparse_callback([this, on](std::size_t) { gateway_.position = on ? "on" : "off"; });
    CLI::Option_group* selection = command->add_option_group("selection", "Specify a name or --all");
    add_name(*selection);
    selection->add_flag("--all")->description("Select all of this kind");
    selection->require_option(1);
  }
  CLI::App* set = add("set", "Set a switch that has more positions than on and off");
  add_name(*set)->required();
  set->add_option("POSITION", gateway_.position, "Such as purge, for the cache")->required();
  CLI::App* purge = gateway_command_->add_subcommand("purge", "Remove responses from the cache by path or tag");
  purge->preparse_callback([this](std::size_t) { gateway_.is_purge = true; });
  add_target(*purge);
  purge->add_option("--host", gateway_.purge.host, "Only responses for this host name")
      ->check(refuse_empty_name, "", "");
  CLI::Option_group* purged = purge->add_option_group("selection", "A response is removed if any of these selects it");
  purged->add_option("--path", gateway_.purge.paths, "This path with any query, or with the query that it has");
  purged->add_option("--prefix", gateway_.purge.prefixes, "This path and all below it");
  purged->add_option("--tag", gateway_.purge.tags, "Responses with this tag in Cache-Tag or Surrogate-Key");
  purged->require_option();
}

void CtlArguments::add_query(CLI::App& ctl) {
  query_command_ = ctl.add_subcommand("query", "Evaluate a PromQL expression on the collected metrics");
  CLI::App& command = *query_command_;
  add_common_options(command, query_);
  command.add_option("--collector", query_.collector, "URL of the collector's query port; default: endpoints.json");
  command.add_option("EXPRESSION", query_.expression, "Such as 'sum by (job) (up)'")->required();
  command.add_option("--time", query_.time, "Evaluation time, in Unix seconds or RFC 3339; default: now");
  CLI::Option* since = command.add_option("--since", query_.since, "Evaluate over this range, such as 1h");
  command.add_option("--step", query_.step, "Time between the values of a range; default: 1/20 of it")->needs(since);
}

void CtlArguments::add_delete_series(CLI::App& ctl) {
  delete_series_command_ = ctl.add_subcommand("delete-series", "Delete collected metrics for good");
  CLI::App& command = *delete_series_command_;
  DeleteSeriesArguments& options = delete_series_;
  add_common_options(command, options);
  command.add_option("--collector", options.collector, "URL of the collector's query port; default: endpoints.json");
  command.add_option("SELECTOR", options.selectors, "Such as '{job=\"old\"}'")->required();
  command.add_option("--from", options.from, "Only samples from this time on, in RFC 3339 or Unix seconds");
  command.add_option("--to", options.to, "Only samples up to this time, in RFC 3339 or Unix seconds");
  command.add_flag("--dry-run", options.dry_run, "List the series, and delete nothing");
}

void CtlArguments::add_logs(CLI::App& ctl) {
  logs_command_ = ctl.add_subcommand("logs", "Search and follow the collected logs");
  CLI::App& command = *logs_command_;
  add_common_options(command, logs_);
  command.add_option("--collector", logs_.collector, "URL of the collector's query port; default: endpoints.json");
  command.add_option("SERVICE", logs_.services, "Only these services");
  command.add_option("--instance", logs_.instance, "Only this instance");
  command.add_option("--level", logs_.level, "The lowest level: trace, debug, info, warning, error or fatal");
  command.add_option("--text", logs_.texts, "Text in the message or a field; may be repeated")->allow_extra_args(false);
  command.add_option("--field", logs_.fields, "The exact value of a field; may be repeated")
      ->type_name("KEY=VALUE")
      ->allow_extra_args(false);
  command.add_option("--trace", logs_.trace, "Only the lines of this trace ID");
  CLI::Option* since = command.add_option("--since", logs_.since, "Only this far back, such as 15m");
  command.add_option("--from", logs_.from, "Start time, in RFC 3339 or Unix seconds")->excludes(since);
  CLI::Option* to = command.add_option("--to", logs_.to, "End time, in RFC 3339 or Unix seconds");
  command.add_option("-n,--limit", logs_.limit, "Show this many of the newest lines")
      ->check(CLI::Range(std::size_t{1}, kMaxLogLinesShown))
      ->capture_default_str();
  command.add_flag("-f,--follow", logs_.follow, "Keep printing new lines")->excludes(to);
}

std::optional<LogsArguments> CtlArguments::logs() const {
  if (logs_command_ == nullptr || !logs_command_->parsed()) return std::nullopt;
  return logs_;
}

std::optional<QueryArguments> CtlArguments::query() const {
  if (query_command_ == nullptr || !query_command_->parsed()) return std::nullopt;
  return query_;
}

std::optional<DeleteSeriesArguments> CtlArguments::delete_series() const {
  if (delete_series_command_ == nullptr || !delete_series_command_->parsed()) return std::nullopt;
  return delete_series_;
}

std::optional<AnalyzeArguments> CtlArguments::analyze() const {
  if (analyze_command_ == nullptr || !analyze_command_->parsed()) return std::nullopt;
  return analyze_;
}

std::optional<GatewayArguments> CtlArguments::gateway() const {
  if (gateway_command_ == nullptr || !gateway_command_->parsed()) return std::nullopt;
  return gateway_;
}

std::optional<DeadLetterArguments> CtlArguments::dead_letters() const {
  DeadLetterArguments arguments = dead_letters_;
  // An explicit --kafka is not overridden by a variable.
  if (arguments.amqp.empty() && arguments.kafka.empty()) arguments.amqp = process_variable("SKERRY_AMQP").value_or("");
  if (arguments.amqp == kNone) arguments.amqp.clear();
  return broker_arguments(dead_letter_command_, std::move(arguments));
}

std::optional<WaitingArguments> CtlArguments::waiting() const {
  if (waiting_.action.empty()) return std::nullopt;
  WaitingArguments arguments = waiting_;
  if (arguments.database.empty()) arguments.database = process_variable("SKERRY_DATABASE").value_or("");
  return arguments;
}

std::optional<GroupArguments> CtlArguments::group() const { return broker_arguments(group_command_, group_); }

std::optional<CatchUpArguments> CtlArguments::catch_up() const {
  std::optional<CatchUpArguments> arguments = broker_arguments(catch_up_command_, catch_up_);
  if (arguments) read_etcd_variables(*arguments);
  return arguments;
}

std::optional<ReplayArguments> CtlArguments::replay() const { return broker_arguments(replay_command_, replay_); }

std::optional<SchemasArguments> CtlArguments::schemas() const { return broker_arguments(schemas_command_, schemas_); }

std::optional<ConfigArguments> CtlArguments::config() const {
  if (config_command_ == nullptr || !config_command_->parsed()) return std::nullopt;
  ConfigArguments arguments = config_;
  if (arguments.centre.empty() && arguments.etcd.empty()) {
    arguments.centre = process_variable("SKERRY_CONFIG").value_or("");
  }
  read_etcd_variables(arguments);
  return arguments;
}

std::optional<KeysArguments> CtlArguments::keys() const {
  if (keys_command_ == nullptr || !keys_command_->parsed()) return std::nullopt;
  KeysArguments arguments = keys_;
  read_etcd_variables(arguments);
  return arguments;
}

std::optional<DiscoveryArguments> CtlArguments::services_or_instances() const {
  if (services_command_ == nullptr || (!services_command_->parsed() && !instances_command_->parsed()))
    return std::nullopt;
  DiscoveryArguments arguments = discovery_;
  read_etcd_variables(arguments);
  return arguments;
}

std::optional<SagaArguments> CtlArguments::sagas() const {
  if (saga_command_ == nullptr || !saga_command_->parsed()) return std::nullopt;
  SagaArguments arguments = sagas_;
  read_etcd_variables(arguments);
  return arguments;
}

std::optional<JobsArguments> CtlArguments::jobs() const {
  if (jobs_command_ == nullptr || !jobs_command_->parsed()) return std::nullopt;
  JobsArguments arguments = jobs_;
  read_etcd_variables(arguments);
  return arguments;
}

std::optional<std::string> misspelt_command(const CLI::App& app, int argc, const char* const* argv) {
  const CLI::App* command = &app;
  std::string words = app.get_name();
  for (int at = 1; at < argc; ++at) {
    const std::string word = argv[at];
    if (command->get_require_subcommand_min() == 0 || word.starts_with('-')) return std::nullopt;
    const auto all = command->get_subcommands([](const CLI::App*) { return true; });
    const auto found = std::ranges::find(all, word, [](const CLI::App* candidate) { return candidate->get_name(); });
    if (found == all.end()) return fmt::format("{0}: unknown command '{1}'; see {0} --help", words, word);
    command = *found;
    words += ' ' + word;
  }
  return std::nullopt;
}

}  // namespace skerry::cmd
