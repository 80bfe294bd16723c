// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/subscription.h"

#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/redis/client/dispatcher.h"
#include "skerry/telemetry/log.h"

namespace skerry::redis {
namespace {

// ["message", channel, payload] or ["pmessage", pattern, channel, payload].
Message published_message(std::vector<Reply> parts) {
  const std::size_t channel = parts.front().text() == "pmessage" ? 2 : 1;
  parts.resize(channel + 2);
  return {.channel = std::move(parts[channel]).text(),
          .payload = std::move(parts[channel + 1]).text(),
          .pattern = channel == 2 ? std::move(parts[1]).text() : ""};
}

}  // namespace

struct Subscription::State {
  std::shared_ptr<internal::Dispatchers> dispatchers;
  /// One per channel and pattern, so that each has exactly one reply.
  std::vector<Command> commands;
  bool report_gaps = false;
  /// Null while the subscription is interrupted.
  std::unique_ptr<internal::Node::Lease> lease;
  Backoff backoff;
  std::chrono::steady_clock::time_point next_attempt;
};

Subscription::Subscription(std::unique_ptr<State> state) : state_(std::move(state)) {}
Subscription::Subscription(Subscription&&) noexcept = default;
Subscription& Subscription::operator=(Subscription&&) noexcept = default;
Subscription::~Subscription() = default;

Task<Subscription> Subscription::open(std::shared_ptr<internal::Dispatchers> dispatchers, SubscribeOptions options) {
  std::vector<Command> commands;
  for (const std::string& channel : options.channels) commands.emplace_back("SUBSCRIBE", channel);
  for (const std::string& pattern : options.patterns) commands.emplace_back("PSUBSCRIBE", pattern);
  if (commands.empty()) co_return Error::invalid_argument("a subscription needs a channel or a pattern");
  Subscription subscription(
      std::make_unique<State>(State{std::move(dispatchers), std::move(commands), options.report_gaps, {}, Backoff()}));
  co_await subscription.subscribe();
  co_return std::move(subscription);
}

Task<> Subscription::subscribe() {
  std::vector<Reply> replies(state_->commands.size());
  // Any node of a cluster would do; the slot spreads the subscriptions over them.
  internal::Request request{.batch = {.commands = state_->commands, .replies = replies, .subscribes = true},
                            .operation = "SUBSCRIBE",
                            .slot = internal::slot_of(state_->commands.front()[1]),
                            .needs_dedicated_connection = true};
  co_await state_->dispatchers->local().execute(request);
  state_->lease = std::move(request.lease);
  state_->backoff.reset();
}

Task<Message> Subscription::next() {
  State& state = *state_;
  for (;;) {
    if (state.lease) {
      Result<Reply> message = co_await state.lease->connection().next_message().result();
      if (message) co_return published_message(std::move(*message).elements());
      log::warning("a Redis subscription was interrupted", {{"error", message.error().to_string()}});
      state.lease.reset();
      if (state.report_gaps) co_return Message{.kind = Message::Kind::kInterrupted};
    }
    co_await sleep_until(std::max(state.next_attempt, steady_now()));
    const Result<> subscribed = co_await subscribe().result();
    state.next_attempt = steady_now() + state.backoff.next();
    if (subscribed) {
      if (state.report_gaps) co_return Message{.kind = Message::Kind::kResumed};
    } else if (const Code code = subscribed.error().code();
               code == Code::kUnauthenticated || code == Code::kPermissionDenied) {
      co_await subscribed.error();
    }
  }
}

}  // namespace skerry::redis
