// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/activator.h"

#include <utility>

#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/ids.h"
#include "skerry/net/listener.h"

namespace skerry::platform {
namespace {

constexpr std::chrono::milliseconds kReconnectInterval{200};
constexpr std::chrono::seconds kLastBytesTimeout{2};
constexpr std::chrono::milliseconds kLastBytesInterval{5};
constexpr std::size_t kRelayBufferBytes = 16 * 1024;

}  // namespace

Activator::Activator(SupervisorContext& context, std::shared_ptr<gateway::RequestGate> gate,
                     std::function<void()> on_change)
    : context_(context), gate_(std::move(gate)), listing_(context, std::move(on_change)) {}

Task<> Activator::run(std::string service) {
  const net::ListenAddress bound = co_await net::bind_listen_address(*net::Address::from_ip(context_.ip, 0));
  const std::unique_ptr<net::Listener> listener = co_await net::Listener::open(bound);
  discovery::Instance entry;
  entry.id = fmt::format("{}-activator-{}", service, random_id().substr(0, 6));
  entry.service = std::move(service);
  entry.address = bound.address.to_string();
  entry.zone = context_.zone;
  entry.metadata[kActivatorMetadata] = "a connection wakes the service";
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([this, &entry] { return listing_.run(entry); });
    for (;;) {
      std::unique_ptr<net::Stream> caller = co_await listener->accept();
      gate_->note_demand();
      scope.go([this](std::unique_ptr<net::Stream> accepted) { return serve(std::move(accepted)); }, std::move(caller));
    }
  });
}

RelayedCalls Activator::relayed_calls() const {
  RelayedCalls calls;
  for (const auto& [port, state] : relayed_) calls[port] = *state;
  return calls;
}

Task<> Activator::finish() {
  const auto deadline = steady_now() + kLastBytesTimeout;
  while (!relayed_.empty() && steady_now() < deadline) co_await sleep(kLastBytesInterval);
}

void Activator::set_target(std::string address, bool has_failed) {
  Target next{std::move(address), has_failed};
  if (*target_.get() != next) target_.set(std::move(next));
}

// A failure closes the connection, which the caller's client reports as UNAVAILABLE.
Task<> Activator::serve(std::unique_ptr<net::Stream> caller) {
  if (connections_ >= gate_->options().max_waiting && target_.get()->address.empty()) co_return;
  ++connections_;
  const Defer closed([this] { --connections_; });
  (void)co_await relay(caller.get()).result();
}

Task<> Activator::relay(net::Stream* caller) {
  const std::unique_ptr<net::Stream> instance =
      co_await with_timeout(gate_->options().wait_timeout, connect_to_instance());
  const std::uint16_t port = instance->local_address().port();
  CallState state = CallState::kAnswered;
  const auto entry = relayed_.emplace(port, &state);
  const Defer forget([this, entry] { relayed_.erase(entry); });
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&] { return copy(caller, instance.get(), &state, CallState::kUnanswered); });
    co_await copy(instance.get(), caller, &state, CallState::kAnswered);
    // A caller that keeps its side open would keep the connection for ever.
    scope.cancel();
  });
}

Task<std::unique_ptr<net::Stream>> Activator::connect_to_instance() {
  Live<Target>::Watcher watcher = target_.watch();
  // The timeout repeats a connection that failed although the instance stayed the same.
  for (;; (void)co_await with_timeout(kReconnectInterval, watcher.changed()).result()) {
    const Live<Target>::Snapshot target = target_.get();
    if (target->has_failed) co_await Error::unavailable("the service cannot start");
    if (target->address.empty()) {
      // The instance that was there when the connection arrived may have gone to sleep.
      gate_->note_demand();
      continue;
    }
    const net::HostPort address = co_await net::HostPort::parse(target->address);
    Result<std::unique_ptr<net::Stream>> connected = co_await net::connect(address).result();
    if (connected) co_return *std::move(connected);
  }
}

Task<> Activator::copy(net::Stream* from, net::Stream* to, CallState* state, CallState after_data) {
  std::string buffer(kRelayBufferBytes, '\0');
  for (;;) {
    const std::size_t size = co_await net::read_some(*from, buffer);
    if (size == 0) break;
    *state = after_data;
    co_await net::write_all(*to, std::string_view(buffer).substr(0, size));
  }
  to->shutdown_write();
}

}  // namespace skerry::platform
