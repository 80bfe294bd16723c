// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/servers/postgres_link.h"

#include <utility>

#include "platform/simulator_engine/watch/event_audit.h"
#include "skerry/base/ids.h"
#include "skerry/sim/internal/controls.h"

namespace skerry::platform::simulator {
namespace {

// How long the keepalives that a session sets take to find that its client is gone.
constexpr Millis kKeepaliveTime{30'000};
constexpr Millis kRetransmitDelay{100};

}  // namespace

class PostgresLink::ClientEnd final : public pg::Transport {
 public:
  explicit ClientEnd(std::shared_ptr<PostgresLink> link) : link_(std::move(link)) {}
  ~ClientEnd() override {
    link_->watch_ = nullptr;
    link_->send(link_->to_server_, {Packet::Kind::kEnd});
  }

  pg::Transfer read(std::span<char> space) override {
    const std::size_t size = link_->received_.copy(space.data(), space.size());
    link_->received_.erase(0, size);
    return {.bytes = size, .must_wait = link_->received_.empty(), .is_broken = size == 0 && link_->watch_->hung_up};
  }
  pg::Transfer write(std::string_view bytes) override {
    if (link_->watch_->hung_up) return {.is_broken = true};
    link_->send(
        link_->to_server_,
        {Packet::Kind::kData, std::string(bytes), {telemetry::current_span().trace_id, EventAudit::current_event()}});
    return {.bytes = bytes.size()};
  }
  bool cancel() override {
    link_->send(link_->to_server_, {Packet::Kind::kCancel});
    return true;
  }

 private:
  const std::shared_ptr<PostgresLink> link_;
};

PostgresLink::PostgresLink(Node& client, const Node& server, std::function<void(const Packet&)> on_arrival)
    : client_(client), server_(server), on_arrival_(std::move(on_arrival)) {}

std::unique_ptr<pg::Transport> PostgresLink::open(skerry::internal::IoWatch& watch) {
  watch_ = &watch;
  return std::make_unique<ClientEnd>(shared_from_this());
}

void PostgresLink::send(std::deque<Packet>& way, Packet packet) {
  const Millis delay(random_below(2));
  packet.due = steady_now() + delay;
  way.push_back(std::move(packet));
  Stage::current()->after(delay, [self = shared_from_this()] { self->deliver(); });
}

void PostgresLink::send_to_client(std::string bytes) {
  if (on_arrival_ && !bytes.empty()) send(to_client_, {Packet::Kind::kData, std::move(bytes)});
}

void PostgresLink::remind(Millis delay) {
  Stage::current()->after(delay, [self = shared_from_this()] {
    if (const auto take = self->on_arrival_) take({Packet::Kind::kData});
  });
}

void PostgresLink::close() {
  if (std::exchange(on_arrival_, nullptr)) send(to_client_, {Packet::Kind::kEnd});
}

void PostgresLink::end_for_client() {
  to_client_.clear();
  if (watch_ == nullptr || !is_client_alive()) return;
  watch_->hung_up = true;
  skerry::internal::set_readable(*watch_);
}

void PostgresLink::deliver() {
  const auto is_due = [](const std::deque<Packet>& way) { return !way.empty() && way.front().due <= steady_now(); };
  while (is_due(to_server_) && server_.life == server_life_ && reaches(client_, server_)) {
    const Packet packet = std::move(to_server_.front());
    to_server_.pop_front();
    // The call may close this end.
    if (const auto take = on_arrival_) take(packet);
  }
  while (is_due(to_client_) && !sim::Controls::is_cut(*server_.host, *client_.host)) {
    if (to_client_.front().kind == Packet::Kind::kEnd) return end_for_client();
    received_ += to_client_.front().bytes;
    to_client_.pop_front();
    if (watch_ != nullptr && is_client_alive()) skerry::internal::set_readable(*watch_);
  }
  // Nobody calls tick() for a closed link.
  if (!on_arrival_ && is_client_alive() && watch_ != nullptr && !watch_->hung_up && !to_client_.empty())
    Stage::current()->after(kRetransmitDelay, [self = shared_from_this()] { self->deliver(); });
}

void PostgresLink::tick() {
  deliver();
  const bool is_open = !sim::Controls::is_cut(*client_.host, *server_.host);
  if (is_client_alive() && is_open) heard_ = steady_now();
  const bool is_reset = client_.resets + server_.resets != resets_;
  // What a killed process has sent still arrives.
  const bool is_killed = !is_client_alive() && client_.silent_end != life_ && is_open && to_server_.empty();
  if (is_reset) end_for_client();
  if (!is_reset && !is_killed && server_.life == server_life_ && steady_now() < heard_ + kKeepaliveTime) return;
  if (const auto take = on_arrival_) take({Packet::Kind::kEnd});
  close();
}

}  // namespace skerry::platform::simulator
