// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/group_command.h"

#include <CLI/CLI.hpp>
#include <boost/json/value.hpp>

#include "platform/control/broker_access.h"
#include "platform/operations/group_admin.h"
#include "skerry/base/json.h"

namespace skerry::cmd {

CLI::App* add_group_command(CLI::App& ctl, GroupArguments& arguments,
                            const std::function<void(CLI::App&)>& add_options) {
  CLI::App* group = ctl.add_subcommand("group", "Pause and resume a consumer group");
  group->require_subcommand(1);
  CLI::App* pause = group->add_subcommand("pause", "Start no more handlers of a group, on any instance");
  pause->preparse_callback([&arguments](std::size_t) { arguments.pause = true; });
  for (CLI::App* command : {pause, group->add_subcommand("resume", "Let a paused group continue where it stopped")}) {
    add_options(*command);
    command->add_option("GROUP", arguments.group, "The consumer group")->required();
    command->add_flag("--no-wait", arguments.no_wait, "Do not wait until the group confirms the request");
  }
  return group;
}

Task<> run_group_command(GroupArguments arguments, std::string& output) {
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
