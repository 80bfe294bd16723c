// SPDX-License-Identifier: Apache-2.0
#include "skerry/nacos/internal/client.h"

#include <utility>

#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/ids.h"
#include "skerry/resilience/backoff.h"

namespace skerry::nacos {
namespace {

constexpr BackoffPolicy kSessionBackoff{.first = std::chrono::milliseconds(50), .max = std::chrono::seconds(3)};
// Added to the backoff, because each attempt costs the server a password hash.
constexpr std::chrono::seconds kRefusalDelay{5};

}  // namespace

Result<std::shared_ptr<Client>> Client::make(std::string_view url,
                                             const http::internal::ServerUrl::Environment& environment) {
  Result<http::internal::ServerUrl> parsed = http::internal::ServerUrl::parse(url);
  if (!parsed) return fail(std::move(parsed));
  Result<Settings> read = Settings::from(*std::move(parsed), environment);
  if (!read) return fail(std::move(read));
  return std::make_shared<Client>(*std::move(read));
}

// Clients start at a random server, which spreads them over the cluster.
Client::Client(Settings settings) : settings_(std::move(settings)), current_(random_below(settings_.servers.size())) {}

Task<> Client::with_session(Module module, Body body) {
  const std::size_t count = settings_.servers.size();
  std::optional<Error> refusal;
  for (std::size_t tried = 1, index = current_;; ++tried, index = (index + 1) % count) {
    Session session(settings_, http_api_, settings_.servers[index], module);
    Result<> outcome = co_await session.open().result();
    const bool was_open = outcome.has_value();
    if (was_open) outcome = co_await race(body(session), session.run()).result();
    if (outcome) co_return;
    Error error = std::move(outcome).error().annotate("Nacos at " + settings_.servers[index].to_string());
    // One server alone can refuse a valid login, as when it has lost its database.
    if (error.code() == Code::kPermissionDenied) refusal = error;
    if (error.code() == Code::kUnavailable || error.code() == Code::kPermissionDenied) {
      current_ = (index + 1) % count;
      if (!was_open && tried < count) continue;
      if (!was_open && refusal) error = *refusal;
    }
    co_return co_await std::move(error).as_server_fault();
  }
}

Task<> Client::keep_session(Module module, Body body, OnFailure on_failure) {
  for (Backoff backoff(kSessionBackoff);; co_await sleep(backoff.next())) {
    std::optional<std::chrono::steady_clock::time_point> opened;
    const Body timed = [&](Session& session) {
      opened = steady_now();
      return body(session);
    };
    const Result<> ended = co_await with_session(module, timed).result();
    if (ended) co_return;
    const bool is_outage = ended.error().code() == Code::kUnavailable;
    // Longer than a session whose first calls time out.
    if (is_outage && opened && steady_now() - *opened > 3 * settings_.timeout) {
      backoff.reset();
    } else if (!on_failure(ended.error())) {
      co_await ended.error();
    }
    if (!is_outage) co_await sleep(kRefusalDelay);
  }
}

}  // namespace skerry::nacos
