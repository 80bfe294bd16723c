// SPDX-License-Identifier: Apache-2.0
#include "platform/release/ssh_host.h"

#include <fmt/ranges.h>

#include <deque>
#include <utility>

#include "platform/supervisor/process_output.h"
#include "platform/terminal/terminal.h"
#include "skerry/async/blocking.h"
#include "skerry/async/sleep.h"
#include "skerry/base/ids.h"

namespace skerry::platform::release {
namespace {

constexpr int kSshAttempts = 4;
constexpr std::chrono::seconds kSshRetryDelay{2};
// A shell adds a signal to this, and ssh reports its own failures as 255.
constexpr int kSignalBase = 128;
constexpr int kCommandNotFound = 127;
constexpr std::size_t kKeptSshLines = 3;
// ssh takes the first value of an option, so those in the user's command win. It has no terminal on which to ask.
constexpr const char* kSshOptions =
    "-T -o BatchMode=yes -o RemoteCommand=none -o ClearAllForwardings=yes "
    "-o ConnectTimeout=15 -o ServerAliveInterval=5 -o ServerAliveCountMax=3";

Error why_no_reply(const ProcessExit& exit, const std::deque<std::string>& lines) {
  const std::string said = lines.empty() ? "ssh " + exit.to_string() : fmt::format("{}", fmt::join(lines, " "));
  if (said.contains("Permission denied (") || said.contains("Host key verification failed"))
    return Error::permission_denied("{} (ssh must log in without asking; try it by hand, and use ssh-agent)", said);
  if (exit.code == kCommandNotFound)
    return Error::not_found("{} (install it, or see --remote-skerry and --ssh-command)", said);
  if (exit.code > kSignalBase || exit.signal != 0 || exit.clean()) return Error::unavailable("{}", said);
  return Error::failed_precondition("{} (check --remote-skerry, and that the server's skerry has `ctl receive`)", said);
}

}  // namespace

SshHost::SshHost(std::string name, const SshOptions& options, std::filesystem::path scratch, Say say)
    : name_(std::move(name)),
      ssh_(options.command),
      skerry_(options.skerry),
      scratch_(std::move(scratch)),
      say_(std::move(say)) {}

Task<> SshHost::send(HostCommand command, std::vector<std::filesystem::path> files) {
  const std::filesystem::path file = scratch_ / ("command-" + random_id());
  co_await blocking([&] { return write_host_command(command, files, file); });
  state_.reset();
  Result<Reply> reply = co_await connect(file).result();
  const auto is_broken = [&] { return !reply && has_answered_ && reply.error().code() == Code::kUnavailable; };
  for (int attempt = 1; attempt < kSshAttempts && is_broken(); ++attempt) {
    say_(fmt::format("{}: connecting again after: {}", name_, reply.error().message()));
    co_await sleep(kSshRetryDelay);
    reply = co_await connect(file).result();
  }
  std::error_code ignored;
  std::filesystem::remove(file, ignored);
  if (!reply) co_await Error(reply.error());
  has_answered_ = true;
  state_ = reply->state;
  if (!reply->error.empty() || !state_) co_await Error::aborted("{}", readable_line(reply->error));
}

Task<Reply> SshHost::connect(std::filesystem::path command) {
  const ProcessOptions program{.program = "/bin/sh",
                               .arguments = {"-c", fmt::format(R"({} {} -- "$1" "$2" <"$3")", ssh_, kSshOptions), "sh",
                                             name_, skerry_ + " ctl receive", command},
                               .environment = {}};
  const std::unique_ptr<Process> ssh = co_await Process::start(program);
  co_await ssh->started();
  Result<Reply> reply = fail(Error::unavailable("no reply"));
  std::deque<std::string> others;
  const TakeLine take = [&](const std::string& line) -> Result<> {
    if (line.starts_with(kReplyPrefix)) {
      reply = parse_json<Reply>(line.substr(kReplyPrefix.size()));
    } else if (line.starts_with(kObjectPrefix)) {
      objects_.insert(line.substr(kObjectPrefix.size()));
    } else if (line.starts_with(kNotePrefix)) {
      if (said_.insert(line).second) say_(fmt::format("{}: {}", name_, readable_line(line.substr(kNotePrefix.size()))));
    } else if (!line.empty()) {
      others.push_back(readable_line(line));
      if (others.size() > kKeptSshLines) others.pop_front();
    }
    return {};
  };
  const ProcessExit exit = co_await read_until_exit(ssh.get(), take);
  if (!reply) co_return why_no_reply(exit, others);
  co_return *std::move(reply);
}

}  // namespace skerry::platform::release
