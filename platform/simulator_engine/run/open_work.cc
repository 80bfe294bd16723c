// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/run/open_work.h"

#include <algorithm>
#include <array>
#include <set>

namespace skerry::platform::simulator {
namespace {

// Each takes the time up to which work is overdue.
constexpr std::array kBacklogQueries{
    "select 'has events in its outbox' from skerry_outbox where created_at < ? limit 1",
    "select 'has tasks of the queue ' || queue || ' in its outbox' from skerry_task_outbox where created_at < ? limit "
    "1",
    "select 'still retries an event of ' || topic from skerry_retries where record_time < ? limit 1",
    "select 'waits for an earlier event of ' || subject || ' in ' || topic from skerry_parked where parked_at < ?"};
constexpr const char* kOpenSagaQuery =
    "select 'the saga ' || definition || ' ' || id || ' is ' || state || ': ' || progress from skerry_saga "
    "where state in ('running', 'compensating', 'stuck') and created_ms < ? limit 1";
constexpr const char* kBegunJobsQuery =
    "select name || json_extract(value, '$.view.id') from skerry_job, json_each(state, '$.runs') "
    "where json_extract(value, '$.view.attempt') > 0";
constexpr const char* kBegunJobsOnPostgres =
    "select name || (run #>> '{view,id}') from skerry_job, json_array_elements(state::json -> 'runs') as run "
    "where (run #>> '{view,attempt}')::int > 0";
constexpr Millis kJobLookDelay{500};
constexpr std::size_t kMaxSlowTasks = 3;
constexpr const char* kLagAdvice = "\nIf the system never stops publishing, set SystemOptions::max_lag.";
// The library's own detached tasks, which live as long as their connections or the program.
constexpr auto kLibraryTasks = std::to_array<std::string_view>(
    {"main", "http server", "http connection", "http request", "http endpoints", "http client connection",
     "cache invalidations", "redis connection", "redis topology", "kafka producer", "kafka consumer", "amqp connection",
     "sql pool"});
// A task for the next day must not keep a system from settling.
constexpr std::array<std::string_view, 2> kDistantLanes{".delay-100s", ".delay-1000s"};

std::string consumer_backlog(const Stage& stage, Broker& broker) {
  for (const auto& [name, group] : broker.groups()) {
    if (group.is_rebalancing) return fmt::format("the group {} is rebalancing", name);
    for (const auto& member : group.members) {
      for (const kafka::TopicPartition& partition : member->partitions) {
        const Partition& stored = **broker.find(partition);
        const std::int64_t end = stored.end();
        const std::int64_t committed = std::max<std::int64_t>(group.committed(partition).offset, 0);
        const auto is_lane = [&](std::string_view lane) { return partition.topic.ends_with(lane); };
        if (committed >= end || std::ranges::any_of(kDistantLanes, is_lane)) continue;
        if (!stage.is_overdue(stored.records[static_cast<std::size_t>(committed)].timestamp)) continue;
        return fmt::format("the group {} has finished {} of the {} records in {}", name, committed, end,
                           kafka::to_string(partition));
      }
    }
  }
  return {};
}

std::optional<TaskInfo> task_left(const Instance& instance) {
  for (const TaskInfo& task : tasks_of(*instance.node)) {
    const bool is_library = std::ranges::count(kLibraryTasks, task.name) > 0;
    if (task.parent == 0 && !is_library && steady_now() - task.age > *instance.launch->ready_since) return task;
  }
  return std::nullopt;
}

}  // namespace

std::string describe_slow_tasks(const Stage& stage, Cluster& cluster) {
  std::string text;
  std::size_t count = 0;
  for (const Instance& instance : cluster.instances()) {
    if (!stage.is_telling() || !instance.is_ready() || instance.node->machine->name.starts_with('_')) continue;
    for (const TaskInfo& task : tasks_of(*instance.node)) {
      if (task.age < stage.options().settle_timeout / 2) continue;
      const std::string stack = task.text();
      if (stack.contains("ClientExchange::head") && count++ < kMaxSlowTasks)
        text += fmt::format("\nIn {}: {}", instance.node->name, stack);
    }
  }
  if (text.empty()) return text;
  return "\nThese calls have had no answer for long. Give them a timeout, or raise settle_timeout." + text;
}

std::optional<OpenWork> find_open_work(Stage& stage, Cluster& cluster, Broker& broker, DatabaseReader& reader) {
  if (std::string what = cluster.unsettled(); !what.empty()) return OpenWork{kSettles, std::move(what)};
  if (std::string what = consumer_backlog(stage, broker); !what.empty()) return OpenWork{kSettles, what + kLagAdvice};
  const Millis lag = stage.options().max_lag;
  const Millis overdue =
      lag.count() > 0 ? std::chrono::floor<Millis>(system_now().time_since_epoch()) - lag : Millis::max();
  const std::vector<sql::Value> before{std::int64_t{overdue.count()}};
  std::set<std::string_view> asked;
  for (const Instance& instance : cluster.instances()) {
    Machine& service = *instance.node->machine;
    if (!instance.launch || service.name.starts_with('_')) continue;
    if (const std::optional<TaskInfo> task = task_left(instance); task && stage.checks(Check::kNoTaskLeft)) {
      return OpenWork{std::string(name_of(Check::kNoTaskLeft)),
                      fmt::format("in {}: {}", instance.node->name, stage.is_telling() ? task->text() : task->name)};
    }
    if (!asked.insert(service.name).second) continue;
    for (const char* query : kBacklogQueries) {
      const std::vector<std::string> backlog = reader.texts(service, query, before);
      if (!backlog.empty()) return OpenWork{kSettles, service.name + " " + backlog.front() + kLagAdvice};
    }
    const std::vector<std::string> sagas = reader.texts(service, kOpenSagaQuery, before);
    if (!sagas.empty() && stage.checks(Check::kSagasEnd))
      return OpenWork{std::string(name_of(Check::kSagasEnd)), fmt::format("in {}, {}", service.name, sagas.front())};
  }
  return std::nullopt;
}

void await_begun_jobs(Stage& stage, DatabaseReader& reader, const std::vector<std::string>& services) {
  const Instant end = steady_now() + stage.options().settle_timeout;
  const auto begun_runs = [&] {
    std::set<std::string> runs;
    for (const std::string& service : services) {
      Machine& machine = *stage.machine(service);
      const char* query = machine.store == Store::kPostgres ? kBegunJobsOnPostgres : kBegunJobsQuery;
      for (const std::string& run : reader.texts(machine, query, {})) runs.insert(service + run);
    }
    return runs;
  };
  for (std::set<std::string> awaited = begun_runs(); !awaited.empty() && steady_now() < end;) {
    stage.run_for(kJobLookDelay);
    std::erase_if(awaited, [open = begun_runs()](const std::string& run) { return !open.contains(run); });
  }
}

}  // namespace skerry::platform::simulator
