// SPDX-License-Identifier: Apache-2.0
//
// The command line of `skerry ctl`:
//
//   skerry ctl dlq list [TOPIC [GROUP]]        skerry ctl saga list [--state STATE] [--saga NAME]
//   skerry ctl dlq show TOPIC GROUP ID...      skerry ctl saga show ID...
//   skerry ctl dlq redrive TOPIC GROUP ID...   skerry ctl saga retry ID...
//   skerry ctl dlq discard TOPIC GROUP ID...   skerry ctl saga compensate ID... [--reason TEXT]
//   skerry ctl dlq release TOPIC GROUP KEY
//   skerry ctl dlq tasks list [QUEUE] | show | redrive | discard QUEUE ID...
//   skerry ctl jobs [list | history JOB | pause JOB | resume JOB | run JOB]
//   skerry ctl outbox | scheduled | retries  list SERVICE | show | discard | send SERVICE ID...
//   skerry ctl group pause GROUP | resume GROUP
//   skerry ctl catch-up SERVICE [--dry-run | --dismiss | --accept-loss]
//   skerry ctl replay start TOPIC GROUP --since DURATION | status [TOPIC [GROUP]] | cancel TOPIC GROUP
//   skerry ctl schemas list [TOPIC] | pin TOPIC NAME | forget TOPIC NAME
//   skerry ctl gateway [enable KIND NAME | disable KIND NAME | set KIND NAME POSITION | purge]
//   skerry ctl config list | get NAME | put NAME FILE | ... (config_arguments.h)
//   skerry ctl services [list | show SERVICE | balance SERVICE [ALGORITHM]]
//   skerry ctl instances [list [SERVICE] | show | register | deregister | drain | undrain | weight | heartbeat | check]
//   skerry ctl keys issue SUBJECT | list [SUBJECT] | revoke ID...
//   skerry ctl logs [SERVICE...] [--level LEVEL] [--text TEXT] [--since DURATION] [--follow]
//   skerry ctl query EXPRESSION [--time TIME] [--since DURATION [--step DURATION]]
//   skerry ctl delete-series SELECTOR... [--from TIME] [--to TIME] [--dry-run]
//   skerry ctl analyze operations | graph | critical-path TRACE | releases SERVICE | compare A [B] | anomalies
//
// Commands that make changes require either ids or --all.
#pragma once

#include <CLI/App.hpp>

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "cmd/skerry/ctl/analyze_command.h"
#include "cmd/skerry/ctl/catch_up_command.h"
#include "cmd/skerry/ctl/config_arguments.h"
#include "cmd/skerry/ctl/discovery_command.h"
#include "cmd/skerry/ctl/gateway_command.h"
#include "cmd/skerry/ctl/group_command.h"
#include "cmd/skerry/ctl/jobs_command.h"
#include "cmd/skerry/ctl/keys_command.h"
#include "cmd/skerry/ctl/logs_command.h"
#include "cmd/skerry/ctl/query_command.h"
#include "cmd/skerry/ctl/replay_command.h"
#include "cmd/skerry/ctl/schemas_command.h"
#include "cmd/skerry/ctl/waiting_command.h"

#include "platform/control/targets.h"
#include "platform/operations/letter_filter.h"
#include "platform/operations/listing.h"

namespace skerry::cmd {

enum class DeadLetterAction : std::uint8_t { kList, kShow, kRedrive, kDiscard, kRelease };

struct DeadLetterArguments : platform::CtlOptions {
  DeadLetterAction action = DeadLetterAction::kList;
  std::string topic;
  std::string group;
  /// "PARTITION:OFFSET", as parse_letter_id reads them.
  std::vector<std::string> ids;
  bool out_of_order = false;
  bool all = false;
  std::size_t limit = platform::kDefaultListed;
  /// The key that `release` frees.
  std::string key = {};
  /// For `list` and --all.
  platform::LetterFilter filter = {};
  /// Set by `dlq tasks`, which has a queue instead of a topic and a group, and the ids of tasks.
  bool tasks = false;
  std::string queue = {};
  /// The URL of RabbitMQ. Empty: the queues are on the event broker.
  std::string amqp = {};
};

enum class SagaAction : std::uint8_t { kList, kShow, kRetry, kCompensate };

struct SagaArguments : platform::CtlOptions {
  SagaAction action = SagaAction::kList;
  /// Empty: all services that have sagas.
  std::string service;
  /// Filters for `list` and --all.
  std::string saga;
  std::string state;
  std::vector<std::string> ids;
  bool all = false;
  std::string reason;
  std::size_t limit = platform::kDefaultListed;
};

/// The `skerry ctl` subcommands and their parsed arguments. Neither copyable nor movable: the parser keeps references
/// to this object.
class CtlArguments {
 public:
  CtlArguments() = default;
  CtlArguments(const CtlArguments&) = delete;
  CtlArguments& operator=(const CtlArguments&) = delete;

  /// Adds `ctl` to the program's parser, which this object outlives.
  void add_to(CLI::App& app);

  /// The selected subcommand, with missing options taken from the environment; both empty without `ctl`. (The parser's
  /// own fallback would apply the variable for every subcommand sharing the option, overriding it.)
  std::optional<DeadLetterArguments> dead_letters() const;
  std::optional<ConfigArguments> config() const;
  std::optional<WaitingArguments> waiting() const;
  std::optional<GroupArguments> group() const;
  std::optional<CatchUpArguments> catch_up() const;
  std::optional<ReplayArguments> replay() const;
  std::optional<SchemasArguments> schemas() const;
  std::optional<KeysArguments> keys() const;
  std::optional<DiscoveryArguments> services_or_instances() const;
  std::optional<SagaArguments> sagas() const;
  std::optional<JobsArguments> jobs() const;
  std::optional<GatewayArguments> gateway() const;
  std::optional<AnalyzeArguments> analyze() const;
  std::optional<QueryArguments> query() const;
  std::optional<DeleteSeriesArguments> delete_series() const;
  std::optional<LogsArguments> logs() const;

 private:
  void add_dead_letters(CLI::App& ctl);
  void add_catch_up(CLI::App& ctl);
  void add_keys(CLI::App& ctl);
  void add_sagas(CLI::App& ctl);
  void add_jobs(CLI::App& ctl);
  void add_gateway(CLI::App& ctl);
  void add_query(CLI::App& ctl);
  void add_delete_series(CLI::App& ctl);
  void add_logs(CLI::App& ctl);

  DeadLetterArguments dead_letters_;
  ConfigArguments config_;
  WaitingArguments waiting_;
  GroupArguments group_;
  CatchUpArguments catch_up_;
  ReplayArguments replay_;
  SchemasArguments schemas_;
  KeysArguments keys_;
  DiscoveryArguments discovery_;
  SagaArguments sagas_;
  JobsArguments jobs_;
  GatewayArguments gateway_;
  AnalyzeArguments analyze_;
  QueryArguments query_;
  DeleteSeriesArguments delete_series_;
  LogsArguments logs_;
  CLI::App* dead_letter_command_ = nullptr;
  CLI::App* config_command_ = nullptr;
  CLI::App* group_command_ = nullptr;
  CLI::App* catch_up_command_ = nullptr;
  CLI::App* replay_command_ = nullptr;
  CLI::App* schemas_command_ = nullptr;
  CLI::App* keys_command_ = nullptr;
  CLI::App* services_command_ = nullptr;
  CLI::App* instances_command_ = nullptr;
  CLI::App* saga_command_ = nullptr;
  CLI::App* jobs_command_ = nullptr;
  CLI::App* gateway_command_ = nullptr;
  CLI::App* analyze_command_ = nullptr;
  CLI::App* query_command_ = nullptr;
  CLI::App* delete_series_command_ = nullptr;
  CLI::App* logs_command_ = nullptr;
};

/// Returns the error message for an unknown subcommand, or nullopt if there is none. `argv` begins with the program
/// name, and `app` is its parser.
std::optional<std::string> misspelt_command(const CLI::App& app, int argc, const char* const* argv);

}  // namespace skerry::cmd
