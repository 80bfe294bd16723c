// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/client/node.h"

#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/telemetry/log.h"

namespace skerry::redis::internal {
namespace {

// How long other calls wait for the attempt that probes a server that was down.
constexpr std::chrono::milliseconds kProbeGrace{50};

Error replaced_error() { return Error::unavailable("the server is no longer a primary"); }

}  // namespace

Node::Lease::Lease(std::shared_ptr<Node> node, std::shared_ptr<Connection> connection)
    : node_(std::move(node)), connection_(std::move(connection)) {
  node_->leased_.insert(connection_);
}

Node::Lease::~Lease() {
  node_->leased_.erase(connection_);
  if (reusable_) {
    node_->idle_.push_back(connection_);
  } else {
    connection_->close(Error::cancelled("its caller has left"));
  }
  node_->free_leases_.release();
}

Node::Node(std::shared_ptr<const Settings> settings, net::HostPort address, ServerRole role)
    : settings_(std::move(settings)),
      address_(std::move(address)),
      role_(role),
      free_leases_(settings_->options.max_dedicated_connections) {}

Task<> Node::send(Batch batch) {
  note_closure();
  const bool opens = shared_ == nullptr;
  if (opens) {
    if (outage_ && steady_now() < next_attempt_) co_await *outage_;
    shared_ = Connection::open(settings_, address_, role_);
    opened_at_ = steady_now();
  }
  const std::shared_ptr<Connection> connection = shared_;
  if (const std::optional<Error> outage = outage_; outage && !opens) {
    (void)co_await with_deadline(opened_at_ + kProbeGrace, connection->wait_until_ready()).result();
    if (!connection->is_ready()) co_await *outage;
  } else {
    co_await connection->wait_until_ready();
  }
  Result<> exchanged = co_await connection->exchange(batch);
  co_await std::move(exchanged);
}

Task<std::unique_ptr<Node::Lease>> Node::lease() {
  const std::uint64_t abandoned_before = times_abandoned_;
  const Result<> acquired = co_await with_timeout(settings_->options.timeout, free_leases_.acquire()).result();
  if (!acquired) {
    co_return Error::resource_exhausted(
        "all {} dedicated connections to Redis at {} are in use; raise max_dedicated_connections",
        settings_->options.max_dedicated_connections, address_.to_string());
  }
  if (times_abandoned_ != abandoned_before) {
    free_leases_.release();
    co_return replaced_error();
  }
  std::erase_if(idle_, [](const std::shared_ptr<Connection>& connection) { return !connection->is_ready(); });
  if (idle_.empty()) idle_.push_back(Connection::open(settings_, address_, role_));
  auto leased = std::make_unique<Lease>(shared_from_this(), std::move(idle_.back()));
  idle_.pop_back();
  co_await leased->connection().wait_until_ready();
  co_return std::move(leased);
}

void Node::reconnect() {
  note_closure();
  if (ready_connection() != nullptr) std::exchange(shared_, nullptr)->retire();
  for (const std::shared_ptr<Connection>& connection : std::exchange(idle_, {})) connection->retire();
}

void Node::abandon() {
  ++times_abandoned_;
  reconnect();
  if (shared_) std::exchange(shared_, nullptr)->close(replaced_error());
  for (const std::shared_ptr<Connection>& connection : std::exchange(leased_, {})) connection->close(replaced_error());
}

void Node::note_closure() {
  if (!shared_) return;
  if (shared_->was_ready()) {
    outage_.reset();
    backoff_.reset();
  }
  if (!shared_->error()) return;
  if (shared_->found_server_down()) {
    if (!outage_) log::warning("a Redis server is unavailable", {{"error", shared_->error()->to_string()}});
    outage_ = shared_->error();
    next_attempt_ = shared_->closed_at() + backoff_.next();
  }
  shared_.reset();
}

}  // namespace skerry::redis::internal
