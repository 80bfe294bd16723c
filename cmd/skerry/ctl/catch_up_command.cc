// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/catch_up_command.h"

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>

#include <algorithm>

#include "cmd/skerry/ctl/text_table.h"

#include "platform/control/broker_access.h"
#include "platform/operations/catch_up.h"
#include "platform/operations/waiting_admin.h"
#include "skerry/events/replays.h"

namespace skerry::cmd {
namespace {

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
  co_await platform::start_catch_up(replays, plan);
  if (!arguments.json) output += "replaying; `skerry ctl replay status` shows the progress\n";
}

}  // namespace

Task<> run_catch_up_command(CatchUpArguments arguments, std::string& output) {
  if (arguments.service.empty()) co_await Error::invalid_argument("SERVICE: must not be empty");
  const platform::CtlOptions& options = arguments;
  const std::shared_ptr<discovery::Registry> registry = co_await platform::instance_registry_of(options);
  http::Client client;
  platform::WaitingAdmin service(client, co_await platform::read_instances(registry));
  service.set_token(platform::service_token_of(options));
  co_await service.find_services(arguments.service);
  const events::internal::EventGaps gaps = co_await service.gaps(arguments.service);
  if (!arguments.dismiss) {
    co_await platform::run_with_clients(options, [&](kafka::Producer& producer, kafka::Admin& admin) {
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
