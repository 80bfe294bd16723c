// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/auth/session_refresher.h"

#include <utility>

#include "skerry/async/go.h"
#include "skerry/auth/internal/crypto.h"
#include "skerry/base/defer.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::size_t kMaxRememberedRefreshes = 10'000;
constexpr std::size_t kMaxRememberedLogouts = 100'000;
constexpr std::chrono::seconds kRefreshMemory{120};
/// How long a session's requests do not wait for a provider that has failed it.
constexpr std::chrono::seconds kRefreshRetryDelay{5};

}  // namespace

Task<LoginSession> SessionRefresher::refresh(LoginSession session) {
  std::string shown = session.refresh_token.value_or("");
  if (std::optional<LoginSession> missed = successor_of(session)) {
    if (missed->refresh_at.value_or(missed->expires) > login_time()) co_return *std::move(missed);
    session = *std::move(missed);
  }
  const std::shared_ptr<Refresh> refresh = join(std::move(session), std::move(shown));
  co_await refresh->done.wait();
  if (!refresh->session) co_return refresh->session.error();
  co_return *refresh->session;
}

std::optional<LoginSession> SessionRefresher::successor_of(const LoginSession& session) {
  const std::lock_guard lock(mutex_);
  const auto found = undelivered_.find(session.id.value_or(""));
  if (found == undelivered_.end() || found->value.replaced != session.refresh_token) return std::nullopt;
  return found->value.session;
}

void SessionRefresher::keep_until_seen(std::string shown, const LoginSession& renewed) {
  if (!renewed.id || renewed.refresh_token == shown) return;
  const std::lock_guard lock(mutex_);
  if (const auto earlier = undelivered_.find(*renewed.id); earlier != undelivered_.end()) undelivered_.erase(earlier);
  while (!undelivered_.empty() && (undelivered_.size() >= kMaxRememberedRefreshes ||
                                   undelivered_.begin()->value.session.expires <= login_time()))
    undelivered_.erase(undelivered_.begin());
  undelivered_.insert(*renewed.id, {std::move(shown), renewed});
}

void SessionRefresher::note_seen(const LoginSession& session) {
  const std::lock_guard lock(mutex_);
  const auto found = undelivered_.find(session.id.value_or(""));
  if (found != undelivered_.end() && found->value.session.refresh_token == session.refresh_token)
    undelivered_.erase(found);
}

std::shared_ptr<SessionRefresher::Refresh> SessionRefresher::join(LoginSession session, std::string shown) {
  // Some providers never replace the token.
  std::string key =
      auth::internal::sha256(fmt::format("{} {}", session.refresh_at.value_or(0), session.refresh_token.value_or("")));
  const auto now = steady_now();
  const std::lock_guard lock(mutex_);
  if (const auto known = refreshes_.find(key); known != refreshes_.end()) {
    if (now < known->value->forget_at) return known->value;
    refreshes_.erase(known);
  }
  while (!refreshes_.empty() &&
         (refreshes_.size() >= kMaxRememberedRefreshes || refreshes_.begin()->value->forget_at <= now))
    refreshes_.erase(refreshes_.begin());
  auto refresh = std::make_shared<Refresh>();
  refreshes_.insert(std::move(key), refresh);
  go_named("session refresh", &SessionRefresher::run, shared_from_this(), refresh, std::move(session),
           std::move(shown));
  return refresh;
}

Task<> SessionRefresher::run(std::shared_ptr<SessionRefresher> self, std::shared_ptr<Refresh> refresh,
                             LoginSession session, std::string shown) {
  const Defer finish([&] { self->finish(*refresh); });
  const std::optional<std::string> id = session.id;
  refresh->session = co_await self->client_->refresh(std::move(session)).result();
  if (!refresh->session) co_return;
  refresh->session->id = id;
  self->keep_until_seen(std::move(shown), *refresh->session);
}

void SessionRefresher::finish(Refresh& refresh) {
  const bool is_answered = refresh.session || refresh.session.error().code() == Code::kUnauthenticated;
  const std::lock_guard lock(mutex_);
  refresh.forget_at = steady_now() + (is_answered ? kRefreshMemory : kRefreshRetryDelay);
  outage_.clear();
  if (!is_answered) {
    const Error& error = refresh.session.error();
    outage_ = (error.cause() != nullptr ? *error.cause() : error).message();
  }
  refresh.done.set();
}

void SessionRefresher::end(const LoginSession& session) {
  const std::lock_guard lock(mutex_);
  if (!session.id || ended_.find(*session.id) != ended_.end()) return;
  if (ended_.size() == kMaxRememberedLogouts) ended_.erase(ended_.begin());
  ended_.insert(*session.id, true);
}

bool SessionRefresher::has_ended(const LoginSession& session) {
  const std::lock_guard lock(mutex_);
  return session.id && ended_.find(*session.id) != ended_.end();
}

std::string SessionRefresher::outage() const {
  const std::lock_guard lock(mutex_);
  return outage_;
}

}  // namespace skerry::platform::gateway
