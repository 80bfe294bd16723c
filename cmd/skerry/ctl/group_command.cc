// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/group_command.h"

#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "platform/control/broker_access.h"
#include "platform/operations/group_admin.h"
#include "skerry/base/json.h"
#include "skerry/kafka/admin.h"

namespace skerry::cmd {
namespace {

Task<> delete_retired_group(GroupArguments arguments, std::string& output) {
  const platform::CtlOptions& options = arguments;
  co_await platform::run_with_clients(
      options, [&](kafka::Producer&, kafka::Admin& admin) { return admin.delete_group(arguments.group); });
  output += arguments.json ? json_text(boost::json::object{{"deleted", arguments.group}}) + '\n'
                           : fmt::format("deleted {}\n", arguments.group);
}

}  // namespace

CLI::App* add_group_command(CLI::App& ctl, GroupArguments& arguments,
                            const std::function<void(CLI::App&)>& add_options) {
  CLI::App* group = ctl.add_subcommand("group", "Pause, resume and delete a consumer group");
  group->require_subcommand(1);
  CLI::App* pause = group->add_subcommand("pause", "Start no more handlers of a group, on any instance");
  pause->preparse_callback([&arguments](std::size_t) { arguments.pause = true; });
  for (CLI::App* command : {pause, group->add_subcommand("resume", "Let a paused group continue where it stopped")}) {
    add_options(*command);
    command->add_option("GROUP", arguments.group, "The consumer group")->required();
    command->add_flag("--no-wait", arguments.no_wait, "Do not wait until the group confirms the request");
  }
  CLI::App* remove = group->add_subcommand(
      "delete", "Forget a retired group that has no member, so that the broker stops keeping events for it");
  remove->preparse_callback([&arguments](std::size_t) { arguments.remove = true; });
  add_options(*remove);
  remove->add_option("GROUP", arguments.group, "The consumer group")->required();
  return group;
}

Task<> run_group_command(GroupArguments arguments, std::string& output) {
  if (arguments.remove) co_return co_await delete_retired_group(std::move(arguments), output);
  const platform::CtlOptions& options = arguments;
  bool confirmed = false;
  co_await platform::run_with_clients(options, [&](kafka::Producer& producer, kafka::Admin& admin) -> Task<> {
    const std::int64_t request = co_await platform::request_pause(producer, admin, arguments.group, arguments.pause);
    if (!arguments.no_wait) confirmed = co_await platform::await_pause(admin, arguments.group, request);
  });
  const char* verb = arguments.pause ? "pause" : "resume";
  if (arguments.json) {
    const boost::json::object json{{"group", arguments.group}, {"paused", arguments.pause}, {"confirmed", confirmed}};
    output += json_text(json) + '\n';
  } else if (arguments.no_wait) {
    output += fmt::format("asked {} to {}\n", arguments.group, verb);
  } else {
    output += fmt::format("{}d {}{}\n", verb, arguments.group, confirmed ? "" : ", which has no member at the moment");
  }
}

}  // namespace skerry::cmd
