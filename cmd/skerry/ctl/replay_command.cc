// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/replay_command.h"

#include <CLI/CLI.hpp>

#include <utility>

#include "cmd/skerry/ctl/text_table.h"

#include "platform/control/broker_access.h"
#include "platform/operations/printable_text.h"
#include "platform/settings/setting_types.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/json_writer.h"
#include "skerry/events/replays.h"

namespace skerry::cmd {
namespace {

using events::ReplayProgress;
using events::ReplayStatus;

constexpr std::chrono::milliseconds kReplayPollInterval{500};

Result<events::Time> replay_start_time(const ReplayArguments& arguments) {
  if (!arguments.from.empty()) {
    if (const auto time = events::parse_time(arguments.from)) return *time;
    return fail(Error::invalid_argument("--from: expected a time such as 2026-01-02T03:04:05Z, got \"{}\"",
                                        platform::one_line(arguments.from)));
  }
  if (arguments.since.empty()) return events::Time();
  Result<std::chrono::milliseconds> since = platform::parse_duration_setting(arguments.since);
  if (!since) return fail(std::move(since).error().annotate("--since"));
  const auto now = std::chrono::floor<std::chrono::milliseconds>(system_now());
  return now - std::min(*since, now.time_since_epoch());
}

std::string progress_text(const ReplayProgress& replay) {
  if (replay.status == ReplayStatus::kPending) return "waiting for an instance";
  const double share = replay.total == 0 ? 1 : static_cast<double>(replay.done) / static_cast<double>(replay.total);
  return fmt::format("{} of {} ({}%)", replay.done, replay.total, static_cast<int>(share * 100));
}

std::string replays_text(const std::vector<ReplayProgress>& replays) {
  TextTable table({"TOPIC", "GROUP", "FROM", "STATUS", "PROGRESS", "HANDLED EVENTS"});
  for (const ReplayProgress& replay : replays) {
    const char* handled = replay.handles_again ? "handled again" : "skipped";
    table.add({replay.topic, replay.group,
               platform::time_text(std::chrono::floor<std::chrono::milliseconds>(replay.since)),
               std::string(events::replay_status_name(replay.status)), progress_text(replay),
               replay.status == ReplayStatus::kPending ? "" : handled});
  }
  return table.empty() ? "no replays\n" : table.text();
}

std::string replays_json(const std::vector<ReplayProgress>& replays) {
  JsonWriter json;
  json.begin_object().key("replays").begin_array();
  for (const ReplayProgress& replay : replays) {
    json.begin_object().key("id").value(replay.id).key("topic").value(replay.topic).key("group").value(replay.group);
    json.key("since")
        .value(events::format_time(replay.since))
        .key("requested_at")
        .value(events::format_time(replay.requested_at));
    json.key("status").value(replay_status_name(replay.status)).key("handles_again").value(replay.handles_again);
    json.key("done").value(replay.done).key("total").value(replay.total).key("partitions").begin_array();
    for (const events::PartitionReplay& one : replay.partitions) {
      json.begin_object().key("partition").value(one.partition).key("status").value(replay_status_name(one.status));
      json.key("from").value(one.from).key("position").value(one.position).key("until").value(one.until).end_object();
    }
    json.end_array().end_object();
  }
  json.end_array().end_object();
  return std::move(json).text();
}

class ReplayCommand {
 public:
  ReplayCommand(const ReplayArguments& arguments, events::Replays& replays, std::string& output)
      : arguments_(arguments), replays_(replays), output_(output) {}

  Task<> run(events::Time since) {
    if (arguments_.group.empty()) {
      std::vector<ReplayProgress> all = co_await replays_.list();
      if (!arguments_.topic.empty())
        std::erase_if(all, [this](const auto& one) { return one.topic != arguments_.topic; });
      print(all);
      co_return;
    }
    if (arguments_.action == ReplayAction::kStart) {
      (void)co_await replays_.start(arguments_.topic, arguments_.group, since);
    } else if (arguments_.action == ReplayAction::kCancel) {
      co_await replays_.cancel(arguments_.topic, arguments_.group);
    }
    const std::optional<ReplayProgress> replay = co_await follow();
    print(replay ? std::vector{*replay} : std::vector<ReplayProgress>());
    const bool cancelled = replay && replay->status == ReplayStatus::kCancelled;
    if (cancelled && arguments_.wait && arguments_.action != ReplayAction::kCancel) {
      co_await Error::aborted("the replay was cancelled");
    }
    if (replay && replay->skips_everything && replay->total > 0 && arguments_.action == ReplayAction::kStart) {
      co_await Error::failed_precondition(
          "{} skips every event that it has passed, so none is delivered again; set `on_replay: deliver` for a "
          "trigger, or SubscribeOptions::on_replay, and start the replay again",
          arguments_.group);
    }
  }

 private:
  // The replay does not depend on this process, so it goes on after an interrupt or an error here.
  Task<std::optional<ReplayProgress>> follow() {
    for (std::string shown;;) {
      std::optional<ReplayProgress> replay = co_await replays_.progress(arguments_.topic, arguments_.group);
      const bool active =
          replay && (replay->status == ReplayStatus::kPending || replay->status == ReplayStatus::kRunning);
      if (!arguments_.wait || !active) co_return replay;
      if (std::string line = progress_text(*replay); line != shown) {
        shown = std::move(line);
        print_to(stderr, "{} for {}: {}\n", arguments_.topic, arguments_.group, shown);
      }
      co_await sleep(kReplayPollInterval);
    }
  }

  void print(const std::vector<ReplayProgress>& replays) {
    output_ += arguments_.json ? replays_json(replays) + '\n' : replays_text(replays);
  }

  const ReplayArguments& arguments_;
  events::Replays& replays_;
  std::string& output_;
};

}  // namespace

CLI::App* add_replay_command(CLI::App& ctl, ReplayArguments& arguments,
                             const std::function<void(CLI::App&)>& add_options) {
  CLI::App* replay = ctl.add_subcommand("replay", "Make a running consumer group read a topic again");
  replay->require_subcommand(1);
  const auto add = [&](const char* name, const char* what, ReplayAction action) {
    CLI::App* command = replay->add_subcommand(name, what);
    add_options(*command);
    const bool changes = action != ReplayAction::kStatus;
    command->preparse_callback([&arguments, action, changes](std::size_t) {
      arguments.action = action;
      arguments.wait = changes;
    });
    // An empty name, as from an unset shell variable, would select the listing.
    const auto named = [](const std::string& text) { return std::string(text.empty() ? "must not be empty" : ""); };
    command->add_option("TOPIC", arguments.topic, "The topic")->required(changes)->check(named, "", "");
    command->add_option("GROUP", arguments.group, "The consumer group")->required(changes)->check(named, "", "");
    if (changes) {
      command->add_flag_callback("--no-wait", [&arguments] { arguments.wait = false; }, "Do not wait for the group");
    } else {
      command->add_flag_callback(
                 "--wait", [&arguments] { arguments.wait = true; }, "Follow the replay until it ends")
          ->needs("GROUP");
    }
    return std::pair(command, named);
  };
  const auto [start, not_empty] =
      add("start", "Replay a topic for one group and show the progress", ReplayAction::kStart);
  CLI::Option_group* time = start->add_option_group("time", "Where the replay begins");
  time->add_option("--from", arguments.from, "A time in RFC 3339")->check(not_empty, "", "");
  time->add_option("--since", arguments.since, "This far back, such as 2h")->check(not_empty, "", "");
  time->add_flag("--from-beginning")->description("At the oldest record");
  time->require_option(1);
  add("status", "Show the progress of replays", ReplayAction::kStatus);
  add("cancel", "Stop a replay and return to new events", ReplayAction::kCancel);
  return replay;
}

Task<> run_replay_command(ReplayArguments arguments, std::string& output) {
  const events::Time since = co_await replay_start_time(arguments);
  const platform::CtlOptions& options = arguments;
  co_await platform::run_with_clients(options, [&](kafka::Producer& producer, kafka::Admin& admin) -> Task<> {
    events::Replays replays(producer, admin);
    ReplayCommand command(arguments, replays, output);
    co_await command.run(since);
  });
}

}  // namespace skerry::cmd
