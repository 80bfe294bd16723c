// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/client/topology.h"

#include <algorithm>
#include <set>

#include "skerry/async/go.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/ids.h"
#include "skerry/redis/protocol/command_traits.h"
#include "skerry/redis/protocol/number.h"
#include "skerry/telemetry/log.h"

namespace skerry::redis::internal {
namespace {

// A node that does not know its own host reports an empty one.
net::HostPort announced_address(std::string_view host, std::int64_t port, const net::HostPort& sender) {
  return {host.empty() ? sender.host : std::string(host), static_cast<std::uint16_t>(port)};
}

// The epoch comes first, so it is never newer than the address.
std::vector<Command> sentinel_questions(const std::string& primary_name) {
  return {Command("SENTINEL", "MASTER", primary_name), Command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", primary_name)};
}

std::optional<std::int64_t> epoch_in(const Reply& reply) {
  return parse_number<std::int64_t>(reply.field("config-epoch").text());
}

net::HostPort address_in(const Reply& reply) {
  return {reply[0].text(), static_cast<std::uint16_t>(reply[1].integer())};
}

Task<bool> answers_as_primary(std::shared_ptr<Node> node) {
  const Command question("ROLE");
  Reply role;
  const Result<> asked = co_await node->send({.commands = {&question, 1}, .replies = {&role, 1}}).result();
  co_return asked.has_value() && role[0].text() == "master";
}

}  // namespace

Topology::Topology(std::shared_ptr<const Settings> settings) : settings_(std::move(settings)) {
  if (settings_->deployment == Deployment::kStandalone) {
    ranges_[kSlotCount - 1] = node_at(settings_->seeds.front());
  } else {
    informants_.assign(settings_->seeds.begin(), settings_->seeds.end());
  }
}

// The view does not age during a round, so that a slow sentinel does not stall a client that is in constant use.
bool Topology::is_outdated() const {
  return settings_->deployment == Deployment::kSentinel &&
         asking_since_.value_or(Worker::current()->turn_time()) - refreshed_at_ > kMaxSentinelViewAge;
}

const std::shared_ptr<Node>& Topology::node_for(std::uint16_t slot) {
  if (settings_->deployment == Deployment::kSentinel &&
      Worker::current()->turn_time() - refreshed_at_ > kSentinelPollInterval) {
    refresh_in_background();
  }
  // Any node can redirect or reject a command for an unassigned slot.
  const auto range = ranges_.lower_bound(slot);
  return (range != ranges_.end() ? range : ranges_.begin())->second;
}

std::vector<std::shared_ptr<Node>> Topology::primaries() const {
  std::vector<std::shared_ptr<Node>> found;
  for (const auto& [last_slot, node] : ranges_) {
    if (std::ranges::find(found, node) == found.end()) found.push_back(node);
  }
  return found;
}

std::shared_ptr<Node> Topology::follow(const Reply& redirection, const Node& sender) {
  // "MOVED 3999 127.0.0.1:6381". An IPv6 address has no brackets.
  const std::string_view target = std::string_view(redirection.text()).substr(redirection.text().rfind(' ') + 1);
  const std::size_t colon = target.rfind(':');
  const auto port = parse_number<std::uint16_t>(target.substr(colon + 1));
  if (colon == std::string_view::npos || !port) return nullptr;
  if (redirection.error_prefix() == "MOVED") refresh_in_background();
  return node_at(announced_address(target.substr(0, colon), *port, sender.address()));
}

Task<> Topology::refresh() {
  const std::uint64_t rounds_before = rounds_;
  const Mutex::Guard guard = co_await refreshing_.lock();
  if (rounds_ == rounds_before) {
    asking_since_ = steady_now();
    const Defer done([this] { asking_since_.reset(); });
    const std::optional<net::HostPort> doubted = std::exchange(doubted_, std::nullopt);
    if (doubted) {
      // More nodes may be cut off, so no fixed one comes first.
      const auto first = static_cast<std::ptrdiff_t>(random_below(informants_.size()));
      std::ranges::rotate(informants_, informants_.begin() + first);
      std::erase(informants_, *doubted);
      informants_.push_back(*doubted);
    }
    for (std::size_t left = informants_.size(); left > 0; --left) {
      // Rotating first keeps a caller with a short deadline from asking the same silent server every time.
      const net::HostPort informant = informants_.front();
      std::ranges::rotate(informants_, informants_.begin() + 1);
      Task<> asked = doubted && left > 1 ? with_timeout(kSecondOpinionTimeout, ask(informant)) : ask(informant);
      last_round_ = co_await asked.result();
      if (!last_round_) continue;
      std::erase(informants_, informant);
      informants_.push_front(informant);
      if (settings_->deployment == Deployment::kSentinel) co_await cross_check(informant);
      break;
    }
    ++rounds_;
    refreshed_at_ = steady_now();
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
  doubted_ = node.address();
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
    co_await sleep(kBlockedPollInterval);
    if (steady_now() - refreshed_at_ >= kBlockedPollInterval) refresh_in_background();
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
  const std::vector<std::shared_ptr<Node>> previous = primaries();
  if (is_cluster) {
    co_await apply_slots(reply, informant);
  } else {
    co_await apply_primary(reply, epoch_in(replies.front()));
  }
  abandon_replaced(previous);
}

Task<> Topology::cross_check(net::HostPort answered) {
  const auto finished = std::make_shared<Semaphore>(0);
  std::size_t awaited = 0;
  for (const net::HostPort& sentinel : settings_->seeds) {
    if (sentinel == answered || !checking_.insert(sentinel).second) continue;
    const bool is_awaited = failing_.erase(sentinel) == 0;
    if (is_awaited) ++awaited;
    go_named("redis sentinel", [self = shared_from_this(), sentinel, finished, is_awaited]() -> Task<> {
      const Defer done([&] { self->checking_.erase(sentinel); });
      const Result<> checked = co_await self->follow_if_newer(sentinel).result();
      if (!checked) self->failing_.insert(sentinel);
      if (is_awaited) finished->release();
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
  const std::int64_t epoch = epoch_in(replies.front()).value_or(0);
  if (epoch <= epoch_ || replies.back().elements().size() != 2) co_return;
  // A sentinel that is left over from an earlier setup can have a high epoch too.
  const bool runs = co_await answers_as_primary(node_at(address_in(replies.back())));
  if (!runs) co_await Error::unavailable("a Redis sentinel names a server that does not answer as a primary");
  // Another sentinel may have answered meanwhile.
  if (epoch <= epoch_) co_return;
  const std::vector<std::shared_ptr<Node>> previous = primaries();
  co_await apply_primary(replies.back(), epoch);
  abandon_replaced(previous);
  std::erase(informants_, sentinel);
  informants_.push_front(std::move(sentinel));
}

void Topology::abandon_replaced(const std::vector<std::shared_ptr<Node>>& previous_primaries) const {
  const std::vector<std::shared_ptr<Node>> current = primaries();
  for (const std::shared_ptr<Node>& node : previous_primaries) {
    if (std::ranges::find(current, node) == current.end()) node->abandon();
  }
}

Task<> Topology::apply_primary(Reply reply, std::optional<std::int64_t> epoch) {
  if (reply.elements().size() != 2) {
    co_await Error::failed_precondition("the sentinels monitor no primary called \"{}\"; check the Redis URL",
                                        settings_->primary_name);
  }
  const net::HostPort named = address_in(reply);
  const std::shared_ptr<Node> known = is_known() ? ranges_.begin()->second : nullptr;
  if (known && known->address() != named) {
    // Sentinels that are set up anew also have a low epoch, so it alone does not make an answer outdated.
    if (epoch && *epoch < epoch_ && named == replaced_) co_await refuse_while_primary(known);
    replaced_ = known->address();
    epoch_ = 0;
    has_warned_ = false;
  }
  epoch_ = std::max(epoch_, epoch.value_or(0));
  ranges_[kSlotCount - 1] = node_at(named);
}

Task<> Topology::refuse_while_primary(std::shared_ptr<Node> successor) {
  const bool runs = co_await answers_as_primary(successor);
  if (!runs) co_return;
  if (!std::exchange(has_warned_, true)) {
    log::warning("a Redis sentinel has missed a failover and is ignored; check that it reaches the other sentinels",
                 {{"replaced", replaced_.to_string()}, {"primary", successor->address().to_string()}});
  }
  co_await Error::unavailable("a Redis sentinel names {}, which was replaced", replaced_.to_string());
}

Result<> Topology::apply_slots(const Reply& reply, const net::HostPort& informant) {
  if (reply.elements().empty()) {
    return fail(Error::unavailable("the Redis cluster at {} has no assigned slots", informant.to_string()));
  }
  const auto address_of = [&](const Reply& server) {
    return announced_address(server[0].text(), server[1].integer(), informant);
  };
  std::set<net::HostPort> servers(settings_->seeds.begin(), settings_->seeds.end());
  ranges_.clear();
  // A range holds its first and last slot, the primary, and the replicas.
  for (const Reply& range : reply.elements()) {
    ranges_[range[1].integer()] = node_at(address_of(range[2]));
    for (std::size_t i = 2; i < range.elements().size(); ++i) servers.insert(address_of(range[i]));
  }
  informants_.assign(servers.begin(), servers.end());
  return {};
}

std::shared_ptr<Node> Topology::node_at(const net::HostPort& address, ServerRole role) {
  if (const auto found = nodes_.find(address); found != nodes_.end()) return found->second;
  if (nodes_.size() >= kMaxKnownNodes) {
    std::erase_if(nodes_, [](const auto& entry) { return entry.second.use_count() == 1; });
  }
  return nodes_[address] = std::make_shared<Node>(settings_, address, role);
}

}  // namespace skerry::redis::internal
