// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/catch_up_command.h"

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

#include <algorithm>

#include "cmd/skerry/ctl/broker_command.h"
#include "cmd/skerry/ctl/text_table.h"

#include "platform/operations/catch_up.h"
#include "platform/operations/waiting_admin.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/events/replays.h"

namespace skerry::cmd {
namespace {

constexpr std::chrono::seconds kReplayStartTimeout{60};
constexpr std::chrono::milliseconds kReplayStartInterval{200};

std::string catch_up_text(const std::vector<platform::CatchUp>& plan, bool as_json) {
  TextTable table({"TOPIC", "GROUP", "MISSING", "LOST", "REPLAY FROM"});
  boost::json::array list;
  for (const platform::CatchUp& one : plan) {
    const std::string since = events::format_time(one.since);
    table.add({one.topic, one.group, std::to_string(one.missing), std::to_string(one.lost), since});
    list.push_back(boost::json::object{
        {"topic", one.topic}, {"group", one.group}, {"missing", one.missing}, {"lost", one.lost}, {"since", since}});
  }
  if (as_json) return json_text(boost::json::object{{"topics", std::move(list)}}) + '\n';
  return plan.empty() ? "the service has found no missing events\n" : table.text();
}

// From then on, no new event overtakes the missing ones, so a paused group can be resumed.
Task<> await_replay_start(events::Replays& replays, platform::CatchUp entry, std::string id) {
  for (const auto deadline = steady_now() + kReplayStartTimeout; steady_now() < deadline;) {
    const std::optional<events::ReplayProgress> replay = co_await replays.progress(entry.topic, entry.group);
    const auto is_pending = [](const auto& partition) { return partition.status == events::ReplayStatus::kPending; };
    if (replay && replay->id == id && std::ranges::none_of(replay->partitions, is_pending)) co_return;
    co_await sleep(kReplayStartInterval);
  }
  co_await Error::failed_precondition(
      "the replay of {} is requested, but {} has not begun it within {} s; see the service's log", entry.topic,
      entry.group, kReplayStartTimeout.count());
}

Task<> catch_up(kafka::Producer& producer, kafka::Admin& admin, CatchUpArguments arguments,
                events::internal::EventGaps gaps, std::string& output) {
  const std::vector<platform::CatchUp> plan = co_await platform::plan_catch_up(admin, std::move(gaps));
  output += catch_up_text(plan, arguments.json);
  if (arguments.dry_run || plan.empty()) co_return;
  if (!arguments.accept_loss && std::ranges::any_of(plan, [](const auto& one) { return one.lost > 0; })) {
    co_await Error::failed_precondition(
        "the lost events are older than the retention of their topic or of the inbox, so nothing was replayed; restore "
        "a newer backup, or pass --accept-loss to replay the others");
  }
  events::Replays replays(producer, admin);
  std::vector<std::string> ids;
  for (const platform::CatchUp& one : plan) ids.push_back(co_await replays.start(one.topic, one.group, one.since));
  for (std::size_t i = 0; i < plan.size(); ++i) co_await await_replay_start(replays, plan[i], ids[i]);
  if (!arguments.json) output += "replaying; `skerry ctl replay status` shows the progress\n";
}

}  // namespace

Task<> run_catch_up_command(CatchUpArguments arguments, std::string& output) {
  if (arguments.service.empty()) co_await Error::invalid_argument("SERVICE: must not be empty");
  const CtlOptions& options = arguments;
  const std::shared_ptr<discovery::Registry> registry = co_await instance_registry_of(options);
  http::Client client;
  platform::WaitingAdmin service(client, co_await platform::read_instances(registry));
  service.set_token(service_token_of(options));
  co_await service.find_services(arguments.service);
  const events::internal::EventGaps gaps = co_await service.gaps(arguments.service);
  if (!arguments.dismiss) {
    co_await run_with_clients(options, [&](kafka::Producer& producer, kafka::Admin& admin) {
      return catch_up(producer, admin, arguments, gaps, output);
    });
    co_return;
  }
  std::int64_t missing = 0;
  for (const platform::CatchUp& one : platform::sum_up_gaps(gaps)) missing += one.missing;
  if (missing > 0) (void)co_await service.call<std::int64_t>(arguments.service, "POST", "dismiss-gaps");
  output += arguments.json ? json_text(boost::json::object{{"dismissed", missing}}) + '\n'
                           : fmt::format("dismissed {} missing event{}\n", missing, missing == 1 ? "" : "s");
}

}  // namespace skerry::cmd
