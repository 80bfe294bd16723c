// SPDX-License-Identifier: Apache-2.0
#include "platform/control/host_receiver.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <utility>

#include "platform/backup/files.h"
#include "platform/control/release_client.h"
#include "platform/hosting/endpoints_file.h"
#include "platform/hosts/host_status.h"
#include "platform/release/host_state.h"
#include "platform/release/ledger.h"
#include "platform/release/stored_folder.h"
#include "skerry/async/blocking.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/standard_streams.h"

namespace skerry::platform {
namespace {

using release::HostAction;
using release::HostCommand;
using release::HostState;
using Following = ReleaseClient::Following;

void answer_sender(std::string_view prefix, std::string text) {
  std::ranges::replace(text, '\n', ' ');
  if (print_to(stdout, "{}{}\n", prefix, text)) (void)std::fflush(stdout);
}

class CommandReceiver {
 public:
  CommandReceiver(DashboardArguments arguments, HostCommand command)
      : command_(std::move(command)),
        data_(arguments.data),
        client_{std::move(arguments), command_.service,
                [](const std::string& line) { answer_sender(release::kNotePrefix, line); }} {}

  Task<> carry_out() {
    if (::access(data_.c_str(), W_OK) != 0) {
      const char* advice =
          errno == ENOENT ? "pass --data" : "log in as its owner, or pass --remote-skerry 'sudo -n skerry'";
      co_await Error::failed_precondition("{}; {}", system_error(errno, "cannot write to " + data_.string()).message(),
                                          advice);
    }
    if (const auto running = read_endpoints(data_); !running && running.error().code() == Code::kNotFound)
      co_await Error::not_found("no platform is running with {}; start skerry there, or pass --data", data_.string());
    const HostState state = co_await look();
    if (command_.action == HostAction::kRelease && command_.request) co_return co_await release(state);
    if (command_.action == HostAction::kRollback) co_return co_await roll_back(state);
    if (command_.action == HostAction::kPromote) {
      if (state.awaits_promotion) json_ = co_await client_.decide("promote");
      co_return co_await client_.follow(&json_, Following::kPromotion);
    }
    if (!command_.is_folder || state.runs_wanted) co_return;
    const std::vector<std::string> objects =
        co_await blocking([this] { return release::intact_objects(release::home_of(data_, command_.service)); });
    for (const std::string& name : objects) answer_sender(release::kObjectPrefix, name);
  }

  Task<HostState> conclude() {
    HostState state = co_await look();
    const Result<std::string> json = co_await call_dashboard(client_.dashboard, "GET", "/api/hosts").result();
    if (!json && json.error().code() == Code::kNotFound) co_return std::move(state);
    const auto all = co_await parse_json<hosts::AllHosts>(co_await Result<std::string>(json));
    for (const hosts::HostStatus& host : all.hosts) {
      state.hosts.push_back(host.name);
      if (host.is_this) state.host = host.name;
    }
    co_return std::move(state);
  }

 private:
  Task<HostState> look() {
    json_ = co_await client_.get();
    const auto releases = co_await parse_json<release::ServiceReleases>(json_);
    co_return co_await blocking([&] { return release::host_state_of(data_, releases, command_); });
  }

  Task<> release(HostState state) {
    if (!state.failure.empty()) co_await Error::aborted("{}", state.failure);
    if (state.runs_wanted && state.on_trial == 0) co_return;
    if (!state.tries_wanted && command_.after != state.newest)
      co_await Error::aborted("another release of {} has come in between; release one version again", command_.service);
    if (!state.tries_wanted) json_ = co_await hand_in();
    co_await client_.follow(&json_, Following::kRelease);
  }

  Task<std::string> hand_in() {
    const release::ReleaseRequest& request = *command_.request;
    co_await request.validate();
    const auto staging = co_await blocking([this] { return release::make_staging_folder(data_); });
    const std::filesystem::path sent = data_ / staging.name;
    const Defer remove([&] { (void)backup::remove_tree(sent); });
    co_await blocking([&] { return release::read_sent_files(command_, stdin, sent); });
    NewVersion version{.is_sent_folder = command_.is_folder, .settings = command_.settings};
    if (!request.staged.empty()) version.program = command_.is_folder ? sent : sent / request.staged;
    if (request.smoke_test) version.smoke_test = sent / *request.smoke_test;
    co_return co_await client_.release(request, std::move(version));
  }

  Task<> roll_back(HostState state) {
    if (state.current != command_.leaves && state.on_trial != command_.leaves) co_return;
    if (!state.is_returning) {
      if (state.on_trial != 0 && state.on_trial != command_.leaves)
        co_await Error::failed_precondition("another release of {} is under way", command_.service);
      json_ = co_await client_.decide("rollback", command_.rollback);
    }
    co_await client_.follow(&json_, Following::kRollback);
  }

  const HostCommand command_;
  const std::filesystem::path data_;
  const ReleaseClient client_;
  /// The service's releases, as last heard.
  std::string json_;
};

}  // namespace

Task<> receive_host_command(DashboardArguments arguments, bool has_own_data) {
  if (::isatty(STDIN_FILENO) == 1) co_await Error::invalid_argument("this is for skerry ctl release --ssh to call");
  // A login script may have left a line open.
  answer_sender("", "");
  release::Reply reply;
  Result<HostCommand> command = co_await blocking([] { return release::read_host_command(stdin); }).result();
  Result<> done = command ? Result<>() : fail(command.error());
  if (command) {
    if (!has_own_data) arguments.data = command->data;
    arguments.actor = command->actor;
    CommandReceiver receiver(std::move(arguments), *std::move(command));
    done = co_await receiver.carry_out().result();
    Result<HostState> state = co_await receiver.conclude().result();
    if (state) reply.state = *state;
    if (done && !state) done = fail(state.error());
  }
  if (!done) reply.error = done.error().message();
  answer_sender(release::kReplyPrefix, to_json(reply));
  co_await std::move(done);
}

}  // namespace skerry::platform
