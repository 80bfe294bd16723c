// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/postgres_listener.h"

#include <poll.h>

#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/ids.h"
#include "skerry/sql/backend/error_marks.h"
#include "skerry/sql/backend/hazard.h"
#include "skerry/sql/backend/text_format.h"
#include "skerry/sql/postgres/session.h"

namespace skerry::sql::internal::postgres {
namespace {

// The server would silently shorten a longer name.
constexpr std::size_t kMaxChannelBytes = 63;

Task<std::unique_ptr<Session>> open_outside_pool(Connector& connector) {
  std::unique_ptr<PooledSession> session = co_await connector.connect();
  static_cast<Session&>(*session).keep_notifications();
  co_return std::unique_ptr<Session>(static_cast<Session*>(session.release()));
}

// The session is attached to a worker only during a call, so that the listener may be destroyed anywhere.
class PostgresListener final : public Listener {
 public:
  PostgresListener(std::shared_ptr<SessionPool> pool, std::string script)
      : pool_(std::move(pool)), options_(pool_->connector()->options().postgres), script_(std::move(script)) {}

  Task<> subscribe() {
    const std::shared_ptr<Connector> retrying = pool_->connector();
    co_await retrying->keep_trying([this]() -> Task<> {
      const std::shared_ptr<Connector> connector = pool_->connector();
      auto session = co_await open_outside_pool(*connector);
      if (!is_deaf_.has_value() && !session->keeps_state()) {
        // The pooler may have no second connection to spare, which is no reason to fail.
        auto sender = co_await open_outside_pool(*connector).result();
        is_deaf_ = false;
        if (sender) is_deaf_ = co_await misses_notifications(*session, **sender);
      }
      co_await session->run_simple(script_, options_.connect_timeout);
      session->watch().detach();
      session_ = std::move(session);
      due_ = steady_now() + options_.health_check_interval;
    });
  }

  bool is_deaf() const { return is_deaf_.value_or(false); }

  Task<Notification> next() override {
    const Defer detach([this] {
      if (session_) session_->watch().detach();
    });
    while (session_) {
      if (auto notification = session_->take_notification()) co_return *std::move(notification);
      if (!co_await receive_or_ping().result()) session_.reset();
    }
    co_await with_marks(subscribe(), marked_as_fault);
    co_return Notification{.reconnected = true};
  }

 private:
  // A pooler does not tell its mode. The server delivers a committed notification before its next answer.
  Task<bool> misses_notifications(Session& session, Session& sender) const {
    const std::string channel = quote_identifier("skerry_" + random_id());
    co_await session.run_simple("listen " + channel, options_.connect_timeout);
    co_await sender.run_simple("notify " + channel, options_.connect_timeout);
    co_await session.run_simple("select 1", options_.connect_timeout);
    co_await session.run_simple("unlisten " + channel, options_.connect_timeout);
    co_return !session.take_notification();
  }

  Task<> receive_or_ping() {
    co_await session_->attach();
    // Input that arrived between two calls is not late.
    if (session_->watch().is_ready(POLLIN)) due_ = steady_now() + options_.connect_timeout;
    if (session_->busy()) {
      co_await with_deadline(due_, session_->drain());  // the previous call was cancelled during its ping
    } else if (const Result<> received = co_await with_deadline(due_, session_->receive()).result(); !received) {
      if (session_->lost()) co_await received.error();
      due_ = steady_now() + options_.connect_timeout;
      co_await session_->exchange(options_.connect_timeout);
    }
    due_ = steady_now() + options_.health_check_interval;
  }

  const std::shared_ptr<SessionPool> pool_;
  const PostgresOptions options_;
  const std::string script_;
  std::unique_ptr<Session> session_;
  std::optional<bool> is_deaf_;  // set once a pooler has been tested
  // When the next ping is due, or the answer to the current one.
  std::chrono::steady_clock::time_point due_;
};

}  // namespace

Task<std::unique_ptr<Listener>> open_listener(std::shared_ptr<SessionPool> pool, std::vector<std::string> channels) {
  std::string script;
  for (const std::string& channel : channels) {
    if (channel.empty() || channel.size() > kMaxChannelBytes || channel.contains('\0')) {
      co_return Error::invalid_argument("a channel name must be text of 1 to {} bytes", kMaxChannelBytes);
    }
    script += fmt::format("listen {};", quote_identifier(channel));
  }
  const bool strict = pool->connector()->options().strict;
  auto listener = std::make_unique<PostgresListener>(std::move(pool), std::move(script));
  co_await listener->subscribe();
  if (listener->is_deaf()) {
    co_await report_hazard(strict,
                           "a listener receives nothing through a pooler in transaction mode; open a Database with the "
                           "server's own address for it");
  }
  co_return std::move(listener);
}

}  // namespace skerry::sql::internal::postgres
