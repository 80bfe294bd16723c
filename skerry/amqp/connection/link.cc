// SPDX-License-Identifier: Apache-2.0
#include "skerry/amqp/connection/link.h"

#include "skerry/async/go.h"
#include "skerry/async/internal/other_workers.h"
#include "skerry/async/sleep.h"
#include "skerry/base/defer.h"
#include "skerry/telemetry/log.h"

namespace skerry::amqp::internal {
namespace {

Error connect_failure(const net::HostPort& host, const Error& cause) {
  // A host name may be unknown only while its broker restarts.
  const bool unreachable =
      cause.code() == Code::kDeadlineExceeded || cause.code() == Code::kNotFound || cause.code() == Code::kInternal;
  return Error::make(unreachable ? Code::kUnavailable : cause.code(), "cannot connect to the AMQP broker at {}: {}",
                     host.to_string(), cause.message());
}

}  // namespace

Link::Link(Settings settings, std::shared_ptr<net::TlsClient> tls, std::shared_ptr<Declarations> declarations,
           Role role)
    : settings_(std::move(settings)), tls_(std::move(tls)), declarations_(std::move(declarations)), role_(role) {}

Link::~Link() {
  if (connection_) connection_->close();
}

std::shared_ptr<Connection> Link::current() const {
  const std::lock_guard lock(mutex_);
  return connection_ && connection_->is_open() ? connection_ : nullptr;
}

Task<std::shared_ptr<Connection>> Link::connection() {
  for (;;) {
    if (std::shared_ptr<Connection> open = current()) co_return open;
    const std::shared_ptr<Attempt> attempt = co_await join_attempt();
    co_await attempt->ended.wait();
    co_await attempt->outcome;
  }
}

Result<std::shared_ptr<Link::Attempt>> Link::join_attempt() {
  const std::lock_guard lock(mutex_);
  if (closed_) return fail(client_closed_error());
  if (!attempt_ || attempt_->ended.is_set()) {
    attempt_ = std::make_shared<Attempt>();
    // The connection stays on that worker, with its heartbeats.
    go_on(skerry::internal::worker_for_upkeep(), "amqp connect", run_attempt, shared_from_this(), attempt_);
  }
  return attempt_;
}

Task<> Link::run_attempt(std::shared_ptr<Link> self, std::shared_ptr<Attempt> attempt) {
  const Defer end([&] { attempt->ended.set(); });
  if (self->current()) co_return;
  if (self->failed_attempts_ > 0) co_await sleep(backoff_delay(kReconnectBackoff, self->failed_attempts_));
  const std::vector<net::HostPort>& hosts = self->settings_.hosts;
  for (std::size_t tried = 0, refused = 0; tried < hosts.size(); ++tried) {
    const net::HostPort& host = hosts[self->next_host_++ % hosts.size()];
    const Result<> connected = co_await self->connect_to(host).result();
    if (connected) {
      self->failed_attempts_ = 0;
      co_return;
    }
    const Error error = connect_failure(host, connected.error());
    if (!is_transient(error) && ++refused == hosts.size()) attempt->outcome = fail(error);
    const std::lock_guard lock(self->mutex_);
    if (self->closed_) co_return;
    if (self->failed_attempts_ == 0) log::warning("AMQP connection failed", {{"error", error.to_string()}});
    self->connect_error_ = error;
  }
  ++self->failed_attempts_;
}

Task<> Link::connect_to(net::HostPort host) {
  const std::shared_ptr<Connection> opened =
      co_await with_timeout(settings_.connect_timeout, Connection::open(host, settings_, tls_));
  Defer abandon([&] { opened->close(); });
  co_await restore_declarations(*opened);
  const std::lock_guard lock(mutex_);
  if (closed_) co_return;
  abandon.cancel();
  if (connection_) {
    log::info("AMQP connection restored", {{"host", host.to_string()}, {"after", connection_->problem()->to_string()}});
  }
  connection_ = opened;
  connect_error_.reset();
}

Task<> Link::restore_declarations(Connection& connection) {
  for (Declaration& declaration : declarations_->list()) {
    if (declaration.exclusive && role_ != Role::kMain) continue;
    const auto declared =
        co_await with_timeout(settings_.timeout, connection.call(std::move(declaration.request))).result();
    if (declared) continue;
    // An exclusive queue stays locked until the broker notices that the previous connection is gone.
    if (!connection.is_open() || declared.error().code() == Code::kAborted) co_await declared.error();
    // One queue that was changed, or whose node is down, must not make the others unreachable.
    log::warning("AMQP declaration could not be restored", {{"error", declared.error().to_string()}});
  }
}

Error Link::error_for_caller(Error error) const {
  if (error.code() == Code::kDeadlineExceeded) return timeout_error().as_server_fault();
  return std::move(error).as_server_fault();
}

Error Link::timeout_error() const {
  const std::lock_guard lock(mutex_);
  std::optional<Error> cause = connect_error_;
  if (!cause && connection_) cause = connection_->problem();
  if (!cause) cause = Error::unavailable("the AMQP broker did not respond");
  return Error::make(cause->code() == Code::kResourceExhausted ? cause->code() : Code::kUnavailable,
                     "timed out after {} ms: {}", settings_.timeout.count(), cause->message());
}

Task<> Link::close() {
  std::shared_ptr<Connection> last;
  {
    const std::lock_guard lock(mutex_);
    closed_ = true;
    last = connection_;
  }
  if (!last) co_return;
  last->close();
  co_await last->closed();
}

}  // namespace skerry::amqp::internal
