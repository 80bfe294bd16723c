// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/consumer.h"

#include <algorithm>
#include <utility>

#include "skerry/base/internal/text.h"
#include "skerry/kafka/consumer/core.h"

namespace skerry::kafka {

using internal::ConsumerCore;

std::chrono::milliseconds usual_session_timeout(std::string_view brokers) {
  while (!brokers.empty()) {
    std::string_view host = brokers.substr(0, brokers.find(','));
    brokers.remove_prefix(std::min(host.size() + 1, brokers.size()));
    host = trim_start(host, " ");
    if (!host.starts_with("127.") && !host.starts_with("localhost:") && !host.starts_with("[::1]")) {
      return std::chrono::seconds(45);
    }
  }
  return std::chrono::seconds(6);
}

Task<std::shared_ptr<Consumer>> Consumer::create(ConsumerOptions options) {
  auto core = std::make_shared<ConsumerCore>(std::move(options));
  co_await ConsumerCore::start(core);
  co_return std::shared_ptr<Consumer>(new Consumer(std::move(core)));
}

Consumer::Consumer(std::shared_ptr<ConsumerCore> core) : core_(std::move(core)) {}
Consumer::~Consumer() { core_->begin_close(ConsumerCore::Goodbye::kUnconfirmed); }

Task<std::optional<Incoming>> Consumer::receive() {
  if (auto* model = core_->model()) return model->receive();
  return ConsumerCore::receive(core_);
}
void Consumer::confirm(const Revoked& revoked) {
  if (auto* model = core_->model()) return model->confirm(revoked);
  core_->confirm(revoked);
}
void Consumer::pause(const std::vector<TopicPartition>& partitions) {
  if (auto* model = core_->model()) return model->set_paused(partitions, true);
  core_->set_paused(partitions, true);
}
void Consumer::resume(const std::vector<TopicPartition>& partitions) {
  if (auto* model = core_->model()) return model->set_paused(partitions, false);
  core_->set_paused(partitions, false);
}
Result<> Consumer::seek(const std::vector<PartitionOffset>& offsets) {
  if (auto* model = core_->model()) return model->seek(offsets);
  return core_->seek(offsets);
}
Task<> Consumer::commit(std::vector<PartitionOffset> offsets) {
  if (auto* model = core_->model()) return model->commit(std::move(offsets));
  return ConsumerCore::commit(core_, std::move(offsets));
}
Task<std::vector<PartitionOffset>> Consumer::committed(std::vector<TopicPartition> partitions) {
  if (auto* model = core_->model()) return model->committed(std::move(partitions));
  return ConsumerCore::committed(core_, std::move(partitions));
}
std::vector<TopicPartition> Consumer::assignment() const {
  if (auto* model = core_->model()) return model->assignment();
  return core_->assignment();
}
std::vector<PartitionLag> Consumer::lag() const {
  if (auto* model = core_->model()) return model->lag();
  return core_->lag();
}
Task<> Consumer::close() {
  if (auto* model = core_->model()) return model->close();
  return ConsumerCore::close(core_);
}
ConnectionState Consumer::connection() const {
  if (auto* model = core_->model()) return model->connection();
  return core_->connection();
}
ConsumerStats Consumer::stats() const {
  if (auto* model = core_->model()) return model->stats();
  return core_->stats();
}

}  // namespace skerry::kafka
