// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/broker/clients.h"
#include "platform/simulator_engine/broker/link.h"
#include "skerry/async/go.h"
#include "skerry/async/timeout.h"

namespace skerry::platform::simulator {
namespace {

struct Sending {
  kafka::Record record;
  Instant deadline;
  std::optional<Result<kafka::Delivery>> answer = {};
  Event ended = {};
};

struct SendQueue {
  kafka::ProducerOptions options;
  Link link = {};
  std::deque<std::shared_ptr<Sending>> records = {};
  kafka::ProducerStats stats = {};

  void finish_first() {
    ++(*records.front()->answer ? stats.delivered : stats.failed);
    records.front()->ended.set();
    records.pop_front();
  }
};

// Runs while the queue has records. Like an idempotent producer, it stores each of them at most once, in order.
Task<> send_queued(std::shared_ptr<SendQueue> queue) {
  auto& records = queue->records;
  co_await sleep(queue->options.linger);
  while (!records.empty()) {
    const Result<> arrived = co_await queue->link.travel(records.front()->deadline).result();
    if (!arrived && !records.empty()) {
      auto& answer = records.front()->answer;
      answer =
          fail(Error(arrived.error()).with_detail("retry", "yes").with_detail("stored", answer ? "unknown" : "no"));
      queue->finish_first();
      continue;
    }
    while (!records.empty() && records.front()->answer) queue->finish_first();
    for (const std::shared_ptr<Sending>& sending : records) {
      if (!queue->link.is_up()) break;
      auto stored = queue->link.broker->append(*queue->link.node, std::move(sending->record));
      if (!stored) stored = fail(std::move(stored).error().with_detail("retry", "no").with_detail("stored", "no"));
      sending->answer = std::move(stored);
    }
  }
}

class SimulatedProducer final : public kafka::internal::ModelProducer {
 public:
  explicit SimulatedProducer(const kafka::ProducerOptions& options) : queue_(std::make_shared<SendQueue>(options)) {}

  Task<kafka::Delivery> send(kafka::Record record) override {
    while (queue_->records.size() >= queue_->options.max_queued_records) co_await flush();
    if (is_closed_) co_return Error::failed_precondition("the producer is closed");
    if (record.timestamp == kafka::Timestamp()) record.timestamp = std::chrono::floor<Millis>(system_now());
    const auto sending = std::make_shared<Sending>(std::move(record), steady_now() + queue_->options.delivery_timeout);
    if (queue_->records.empty()) go_named("kafka producer", send_queued, queue_);
    queue_->records.push_back(sending);
    co_await sending->ended.wait();
    co_return co_await *std::move(sending->answer);
  }

  Task<> prepare(std::string) override { co_return; }

  Task<> flush() override {
    if (queue_->records.empty()) co_return;
    const std::shared_ptr<Sending> last = queue_->records.back();
    co_await last->ended.wait();
  }

  Task<> close() override {
    is_closed_ = true;
    (void)co_await shielded(queue_->options.close_limit, flush()).result();
    while (!queue_->records.empty()) {
      queue_->records.front()->answer = fail(
          Error::unavailable("the producer was closed").with_detail("retry", "yes").with_detail("stored", "unknown"));
      queue_->finish_first();
    }
  }

  kafka::ConnectionState connection() const override { return queue_->link.state(); }

  kafka::ProducerStats stats() const override {
    kafka::ProducerStats now = queue_->stats;
    now.queued_records = queue_->records.size();
    return now;
  }

 private:
  const std::shared_ptr<SendQueue> queue_;
  bool is_closed_ = false;
};

}  // namespace

std::unique_ptr<kafka::internal::ModelProducer> model_producer(const kafka::ProducerOptions& options) {
  return std::make_unique<SimulatedProducer>(options);
}

}  // namespace skerry::platform::simulator
