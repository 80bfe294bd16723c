// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/receive_command.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <utility>

#include "cmd/skerry/ctl/release_client.h"

#include "platform/backup/files.h"
#include "platform/hosting/endpoints_file.h"
#include "platform/hosts/host_status.h"
#include "platform/release/ledger.h"
#include "platform/release/standing.h"
#include "platform/release/stored_folder.h"
#include "skerry/async/blocking.h"
#include "skerry/base/defer.h"
#include "skerry/base/internal/standard_streams.h"

namespace skerry::cmd {
namespace {

using platform::release::Errand;
using platform::release::Order;
using platform::release::Standing;
using Following = ReleaseClient::Following;

void answer_sender(std::string_view prefix, std::string text) {
  std::ranges::replace(text, '\n', ' ');
  if (print_to(stdout, "{}{}\n", prefix, text)) (void)std::fflush(stdout);
}

class OrderReceiver {
 public:
  OrderReceiver(DashboardArguments arguments, Order order)
      : order_(std::move(order)),
        data_(arguments.data),
        client_{std::move(arguments), order_.service,
                [](const std::string& line) { answer_sender(platform::release::kNotePrefix, line); }} {}

  Task<> carry_out() {
    if (::access(data_.c_str(), W_OK) != 0) {
      const char* advice =
          errno == ENOENT ? "pass --data" : "log in as its owner, or pass --remote-skerry 'sudo -n skerry'";
      co_await Error::failed_precondition("{}; {}", system_error(errno, "cannot write to " + data_.string()).message(),
                                          advice);
    }
    if (const auto running = platform::read_endpoints(data_); !running && running.error().code() == Code::kNotFound)
      co_await Error::not_found("no platform is running with {}; start skerry there, or pass --data", data_.string());
    const Standing standing = co_await look();
    if (order_.errand == Errand::kRelease && order_.request) co_return co_await release(standing);
    if (order_.errand == Errand::kRollback) co_return co_await roll_back(standing);
    if (order_.errand == Errand::kPromote) {
      if (standing.awaits_promotion) json_ = co_await client_.decide("promote");
      co_return co_await client_.follow(&json_, Following::kPromotion);
    }
    if (!order_.is_folder || standing.runs_wanted) co_return;
    const std::vector<std::string> objects = co_await blocking(
        [this] { return platform::release::intact_objects(platform::release::home_of(data_, order_.service)); });
    for (const std::string& name : objects) answer_sender(platform::release::kObjectPrefix, name);
  }

  Task<Standing> conclude() {
    Standing standing = co_await look();
    const Result<std::string> json = co_await call_dashboard(client_.dashboard, "GET", "/api/hosts").result();
    if (!json && json.error().code() == Code::kNotFound) co_return std::move(standing);
    const auto all = co_await parse_json<platform::hosts::AllHosts>(co_await Result<std::string>(json));
    for (const platform::hosts::HostStatus& host : all.hosts) {
      standing.hosts.push_back(host.name);
      if (host.is_this) standing.host = host.name;
    }
    co_return std::move(standing);
  }

 private:
  Task<Standing> look() {
    json_ = co_await client_.get();
    const auto releases = co_await parse_json<platform::release::ServiceReleases>(json_);
    co_return co_await blocking([&] { return platform::release::standing_of(data_, releases, order_); });
  }

  Task<> release(Standing standing) {
    if (!standing.failure.empty()) co_await Error::aborted("{}", standing.failure);
    if (standing.runs_wanted && standing.on_trial == 0) co_return;
    if (!standing.tries_wanted && order_.after != standing.newest)
      co_await Error::aborted("another release of {} has come in between; release one version again", order_.service);
    if (!standing.tries_wanted) json_ = co_await hand_in();
    co_await client_.follow(&json_, Following::kRelease);
  }

  Task<std::string> hand_in() {
    const platform::release::ReleaseRequest& request = *order_.request;
    co_await request.validate();
    const auto staging = co_await blocking([this] { return platform::release::make_staging_folder(data_); });
    const std::filesystem::path sent = data_ / staging.name;
    const Defer remove([&] { (void)platform::backup::remove_tree(sent); });
    co_await blocking([&] { return platform::release::read_sent_files(order_, stdin, sent); });
    NewVersion version{.is_sent_folder = order_.is_folder, .settings = order_.settings};
    if (!request.staged.empty()) version.program = order_.is_folder ? sent : sent / request.staged;
    if (request.smoke_test) version.smoke_test = sent / *request.smoke_test;
    co_return co_await client_.release(request, std::move(version));
  }

  Task<> roll_back(Standing standing) {
    if (standing.current != order_.leaves && standing.on_trial != order_.leaves) co_return;
    if (!standing.is_returning) {
      if (standing.on_trial != 0 && standing.on_trial != order_.leaves)
        co_await Error::failed_precondition("another release of {} is under way", order_.service);
      json_ = co_await client_.decide("rollback", order_.rollback);
    }
    co_await client_.follow(&json_, Following::kRollback);
  }

  const Order order_;
  const std::filesystem::path data_;
  const ReleaseClient client_;
  /// The service's releases, as last heard.
  std::string json_;
};

}  // namespace

Task<> receive_order(DashboardArguments arguments, bool has_own_data) {
  if (::isatty(STDIN_FILENO) == 1) co_await Error::invalid_argument("this is for skerry ctl release --ssh to call");
  // A login script may have left a line open.
  answer_sender("", "");
  platform::release::Reply reply;
  Result<Order> order = co_await blocking([] { return platform::release::read_order(stdin); }).result();
  Result<> done = order ? Result<>() : fail(order.error());
  if (order) {
    if (!has_own_data) arguments.data = order->data;
    arguments.actor = order->actor;
    OrderReceiver receiver(std::move(arguments), *std::move(order));
    done = co_await receiver.carry_out().result();
    Result<Standing> standing = co_await receiver.conclude().result();
    if (standing) reply.standing = *standing;
    if (done && !standing) done = fail(standing.error());
  }
  if (!done) reply.error = done.error().message();
  answer_sender(platform::release::kReplyPrefix, to_json(reply));
  co_await std::move(done);
}

}  // namespace skerry::cmd
