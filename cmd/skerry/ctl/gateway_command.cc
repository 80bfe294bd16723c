// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/gateway_command.h"

#include <utility>
#include <vector>

#include "cmd/skerry/ctl/text_table.h"

#include "platform/gateway/mechanism_state.h"
#include "skerry/http/json_client.h"

namespace skerry::cmd {
namespace {

using platform::gateway::MechanismState;
using platform::gateway::MechanismStates;

constexpr std::chrono::seconds kGatewayAdminTimeout{10};

std::string mechanisms_text(const std::vector<MechanismState>& mechanisms) {
  TextTable table({"KIND", "NAME", "SWITCH", "STATE", "REASON"});
  for (const MechanismState& one : mechanisms) {
    table.add({one.kind, one.name, one.position.empty() ? "-" : one.position, one.state, one.reason});
  }
  return table.empty() ? "no mechanism matches\n" : table.text();
}

Task<MechanismStates> switch_and_list(std::string admin, platform::gateway::SwitchRequest request) {
  http::Client client({.total_timeout = kGatewayAdminTimeout});
  if (!request.position.empty()) co_await http::post_json(client, admin + "/gateway/switch", request);
  http::Response response = co_await http::error_for_status(co_await client.get(admin + "/gateway/state"));
  co_return co_await http::read_json<MechanismStates>(response, kMaxJsonBytes);
}

}  // namespace

Task<> run_gateway_command(GatewayArguments arguments, std::string& output) {
  std::string admin = co_await gateway_admin_of(arguments, arguments.admin);
  if (!admin.contains("://")) admin.insert(0, "http://");
  if (admin.ends_with('/')) admin.pop_back();
  Result<MechanismStates> states =
      co_await switch_and_list(admin, {arguments.kind, arguments.name, arguments.position}).result();
  if (!states) co_await Error(states.error()).annotate("the gateway's admin listener");
  std::erase_if(states->mechanisms, [&](const MechanismState& one) {
    return (!arguments.kind.empty() && one.kind != arguments.kind) ||
           (!arguments.name.empty() && !(one.name + "@").starts_with(arguments.name + "@"));
  });
  output += arguments.json ? to_json(*states) + "\n" : mechanisms_text(states->mechanisms);
}

}  // namespace skerry::cmd
