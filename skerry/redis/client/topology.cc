// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/client/topology.h"

#include <optional>
#include <utility>

#include "skerry/async/go.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/ids.h"
#include "skerry/redis/protocol/command_traits.h"
#include "skerry/telemetry/log.h"

namespace skerry::redis::internal {
namespace {

// The epoch comes first, so it is never newer than the address.
std::vector<Command> sentinel_questions(const std::string& primary_name) {
  return {Command("SENTINEL", "MASTER", primary_name), Command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", primary_name)};
}

Task<bool> answers_as_primary(std::shared_ptr<Node> node) {
  const Command question("ROLE");
  Reply role;
  const Result<> asked = co_await node->send({.commands = {&question, 1}, .replies = {&role, 1}}).result();
  co_return asked.has_value() && role[0].text() == "master";
}

}  // namespace

Topology::Topology(std::shared_ptr<const Settings> settings)
    : settings_(std::move(settings)),
      informants_(settings_->deployment == Deployment::kStandalone ? std::vector<net::HostPort>() : settings_->seeds) {
  if (settings_->deployment == Deployment::kStandalone) route_to({{kSlotCount - 1, settings_->seeds.front()}});
}

bool Topology::is_outdated() const {
  return settings_->deployment == Deployment::kSentinel &&
         schedule_.should_wait_for_sentinels(Worker::current()->turn_time());
}

const std::shared_ptr<Node>& Topology::node_for(std::uint16_t slot) {
  if (settings_->deployment == Deployment::kSentinel &&
      schedule_.should_poll_sentinels(Worker::current()->turn_time())) {
    refresh_in_background();
  }
  return primary_of(ranges_, slot);
}

Task<> Topology::refresh() {
  const std::uint64_t rounds_before = rounds_;
  const Mutex::Guard guard = co_await refreshing_.lock();
  if (rounds_ == rounds_before) {
    schedule_.begin_round(steady_now());
    const Defer done([this] { schedule_.leave_round(); });
    informants_.begin_round(random_u64());
    while (const std::optional<Informants::Question> question = informants_.next()) {
      const net::HostPort& informant = question->server;
      Task<> asked = question->is_brief ? with_timeout(kSecondOpinionTimeout, ask(informant)) : ask(informant);
      last_round_ = co_await asked.result();
      if (!last_round_) continue;
      informants_.prefer(informant);
      if (settings_->deployment == Deployment::kSentinel) co_await cross_check(informant);
      break;
    }
    ++rounds_;
    schedule_.complete_round(steady_now());
  }
  // Without the details, which describe the question and not the caller's command.
  if (!last_round_) co_await Error(last_round_.error().code(), last_round_.error().message()).as_server_fault();
}

void Topology::refresh_in_background() {
  if (std::exchange(refreshes_in_background_, true)) return;
  go_named("redis topology", [self = shared_from_this()]() -> Task<> {
    const Defer done([&] { self->refreshes_in_background_ = false; });
    // After a failure, the previous view stays in use.
    (void)co_await self->refresh().result();
  });
}

void Topology::doubt(const Node& node) {
  informants_.doubt(node.address());
  refresh_in_background();
}

Task<> Topology::catch_up() {
  // The round goes on if this caller leaves.
  refresh_in_background();
  // Sentinels that are known to be down get only a moment, because the primary may well be healthy.
  Task<> refreshed = last_round_ ? refresh() : with_timeout(kSentinelPollInterval, refresh());
  (void)co_await refreshed.result();
}

Task<> Topology::keep_current() {
  for (;;) {
    co_await skerry::internal::pause_between_rounds(kBlockedPollInterval);
    if (schedule_.should_poll_while_blocked(steady_now())) refresh_in_background();
  }
}

Task<> Topology::ask(net::HostPort informant) {
  const bool is_cluster = settings_->deployment == Deployment::kCluster;
  const std::vector<Command> questions =
      is_cluster ? std::vector{Command("CLUSTER", "SLOTS")} : sentinel_questions(settings_->primary_name);
  const std::shared_ptr<Node> node = node_at(informant, is_cluster ? ServerRole::kData : ServerRole::kSentinel);
  std::vector<Reply> replies(questions.size());
  co_await node->send({.commands = questions, .replies = replies});
  const Reply& reply = replies.back();
  if (reply.is_error())
    co_await reply.error().annotate("cannot discover the Redis servers through " + informant.to_string());
  if (is_cluster) {
    ClusterLayout layout = co_await read_cluster_layout(reply, informant);
    informants_.learn(std::move(layout.servers));
    route_to(layout.ranges);
  } else if (const std::optional<SentinelReport> report = read_sentinel_report(replies.front(), reply)) {
    co_await refuse_if_outdated(*report);
    follow(*report);
  } else {
    co_await Error::failed_precondition("the sentinels monitor no primary called \"{}\"; check the Redis URL",
                                        settings_->primary_name);
  }
}

Task<> Topology::cross_check(net::HostPort answered) {
  const auto finished = std::make_shared<Semaphore>(0);
  std::size_t awaited = 0;
  for (const Informants::CrossCheck& check : informants_.begin_cross_checks(answered)) {
    if (check.is_awaited) ++awaited;
    go_named("redis sentinel", [self = shared_from_this(), check, finished]() -> Task<> {
      Result<> checked;
      const Defer done([&] { self->informants_.end_cross_check(check.sentinel, !checked); });
      checked = co_await self->follow_if_newer(check.sentinel).result();
      if (check.is_awaited) finished->release();
    });
  }
  const Connection::TimePoint deadline = steady_now() + kCrossCheckTimeout;
  for (; awaited > 0; --awaited) (void)co_await with_deadline(deadline, finished->acquire()).result();
}

Task<> Topology::follow_if_newer(net::HostPort sentinel) {
  const std::vector<Command> questions = sentinel_questions(settings_->primary_name);
  std::vector<Reply> replies(questions.size());
  const std::shared_ptr<Node> node = node_at(sentinel, ServerRole::kSentinel);
  co_await node->send({.commands = questions, .replies = replies});
  const std::optional<SentinelReport> report = read_sentinel_report(replies.front(), replies.back());
  if (!report || !choice_.is_newer(*report)) co_return;
  // A sentinel that is left over from an earlier setup can have a high epoch too.
  const bool runs = co_await answers_as_primary(node_at(report->primary));
  if (!runs) co_await Error::unavailable("a Redis sentinel names a server that does not answer as a primary");
  // Another sentinel may have answered meanwhile.
  if (!choice_.is_newer(*report)) co_return;
  follow(*report);
  informants_.prefer(sentinel);
}

Task<> Topology::refuse_if_outdated(SentinelReport report) {
  if (!choice_.has_missed_failover(report)) co_return;
  const std::shared_ptr<Node> successor = ranges_.begin()->second;
  const bool runs = co_await answers_as_primary(successor);
  if (!runs) co_return;
  if (choice_.take_warning()) {
    log::warning("a Redis sentinel has missed a failover and is ignored; check that it reaches the other sentinels",
                 {{"replaced", report.primary.to_string()}, {"primary", successor->address().to_string()}});
  }
  co_await Error::unavailable("a Redis sentinel names {}, which was replaced", report.primary.to_string());
}

void Topology::follow(const SentinelReport& report) {
  choice_.follow(report);
  route_to({{kSlotCount - 1, report.primary}});
}

void Topology::route_to(const SlotRanges<net::HostPort>& addresses) {
  const SlotRanges<std::shared_ptr<Node>> previous = std::exchange(ranges_, {});
  for (const auto& [last_slot, address] : addresses) ranges_[last_slot] = node_at(address);
  for (const std::shared_ptr<Node>& node : replaced_primaries(previous, ranges_)) node->abandon();
}

std::shared_ptr<Node> Topology::node_at(const net::HostPort& address, ServerRole role) {
  if (const auto found = nodes_.find(address); found != nodes_.end()) return found->second;
  if (nodes_.size() >= kMaxKnownNodes) {
    std::erase_if(nodes_, [](const auto& entry) { return entry.second.use_count() == 1; });
  }
  return nodes_[address] = std::make_shared<Node>(settings_, address, role);
}

}  // namespace skerry::redis::internal
