// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/gateway_command.h"

#include <utility>
#include <vector>

#include "cmd/skerry/ctl/text_table.h"

#include "platform/operations/gateway_admin.h"
#include "skerry/base/json.h"

namespace skerry::cmd {
namespace {

using platform::gateway::MechanismState;
using platform::gateway::MechanismStates;

std::string mechanisms_text(const std::vector<MechanismState>& mechanisms) {
  TextTable table({"KIND", "NAME", "SWITCH", "STATE", "REASON"});
  for (const MechanismState& one : mechanisms) {
    table.add({one.kind, one.name, one.position.empty() ? "-" : one.position, one.state, one.reason});
  }
  return table.empty() ? "no mechanism matches\n" : table.text();
}

}  // namespace

Task<> run_gateway_command(GatewayArguments arguments, std::string& output) {
  platform::GatewayAdmin admin(co_await platform::gateway_admin_of(arguments, arguments.admin),
                               platform::shared_token(arguments, arguments.admin));
  if (arguments.is_purge) {
    const platform::gateway::PurgeResult result = co_await admin.purge(arguments.purge);
    output += arguments.json ? to_json(result) + "\n"
                             : fmt::format("purged {} response{}\n", result.purged, result.purged == 1 ? "" : "s");
    co_return;
  }
  const platform::gateway::SwitchRequest request{arguments.kind, arguments.name, arguments.position};
  const MechanismStates states = co_await admin.switch_and_list(request);
  output += arguments.json ? to_json(states) + "\n" : mechanisms_text(states.mechanisms);
}

}  // namespace skerry::cmd
