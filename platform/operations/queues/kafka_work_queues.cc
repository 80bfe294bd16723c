// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <map>

#include "platform/operations/events/broker_session.h"
#include "platform/operations/work_queues.h"
#include "skerry/queue/internal/layout.h"

namespace skerry::platform {
namespace {

class KafkaWorkQueues final : public WorkQueues {
 public:
  KafkaWorkQueues(std::shared_ptr<BrokerAccess> access, bool owns_access, std::shared_ptr<queue::Broker> broker)
      : access_(std::move(access)), owns_access_(owns_access), broker_(std::move(broker)) {}

  std::string_view system() const override { return "kafka"; }

  Task<std::vector<QueueDepth>> depths() override {
    const std::shared_ptr<const BrokerSurvey> state = co_await survey();
    std::vector<QueueDepth> found;
    for (const std::string& name : state->work_queues()) found.push_back(co_await measure(state, name));
    co_return found;
  }

  Task<QueueDepth> depth(std::string name) override { co_return co_await measure(co_await survey_with(name), name); }

  Task<> with_failed_tasks(std::string name, Action action) override {
    (void)co_await survey_with(name);
    const Mutex::Guard guard = co_await acting_.lock();
    queue::internal::UntypedQueue tasks(broker_, name, {});
    co_await action(tasks);
  }

  Task<> close() override {
    if (owns_access_) co_await access_->stop();
    co_await broker_->close();
  }

 private:
  struct FailedCount {
    std::vector<skerry::kafka::Watermarks> marks;
    std::int64_t count = 0;
  };

  Task<std::shared_ptr<const BrokerSurvey>> survey() {
    const std::shared_ptr<BrokerSession> session = co_await access_->get();
    co_return co_await session->survey();
  }

  Task<std::shared_ptr<const BrokerSurvey>> survey_with(std::string name) {
    std::shared_ptr<const BrokerSurvey> state = co_await survey();
    if (std::ranges::count(state->work_queues(), name) == 0) {
      co_return Error::not_found("the broker has no work queue {}", name);
    }
    co_return state;
  }

  static queue::internal::PartitionBacklog backlog(const SurveyedTopic& lane, const SurveyedGroup* workers) {
    queue::internal::PartitionBacklog sum;
    const std::vector<GroupPosition> none;
    const std::vector<GroupPosition>& positions = workers != nullptr ? workers->positions : none;
    for (std::size_t i = 0; i < lane.marks.size(); ++i) {
      const skerry::kafka::TopicPartition partition{lane.name(), lane.description.partitions[i].partition};
      const auto found = std::ranges::find(positions, partition, &GroupPosition::partition);
      const GroupPosition position = found != positions.end() ? *found : GroupPosition{.partition = partition};
      const queue::internal::PartitionBacklog one =
          queue::internal::backlog_of(lane.marks[i].first, lane.marks[i].end, position.committed, position.metadata);
      sum.waiting += one.waiting;
      sum.started += one.started;
    }
    return sum;
  }

  Task<QueueDepth> measure(std::shared_ptr<const BrokerSurvey> state, std::string name) {
    const SurveyedGroup* workers = state->group(queue::internal::worker_group(name));
    QueueDepth measured{.name = name, .running = 0};
    if (workers != nullptr) measured.workers = std::ssize(workers->description.members);
    for (const queue::internal::NamedLane& lane : queue::internal::lanes_of(name)) {
      const SurveyedTopic& topic = *state->topic(lane.name);
      const queue::internal::PartitionBacklog left = backlog(topic, workers);
      if (lane.role == queue::internal::LaneRole::kDead) {
        measured.failed = co_await count_failed(name, topic.marks);
      } else if (lane.role == queue::internal::LaneRole::kDelayed) {
        measured.delayed += left.waiting + left.started;
      } else {
        measured.waiting += left.waiting + (measured.workers == 0 ? left.started : 0);
        *measured.running += measured.workers == 0 ? 0 : left.started;
      }
    }
    co_return measured;
  }

  // The dead lane also holds the records that remove tasks, so counting means reading it.
  Task<std::int64_t> count_failed(std::string name, std::vector<skerry::kafka::Watermarks> marks) {
    if (std::ranges::all_of(marks, [](skerry::kafka::Watermarks range) { return range.first == range.end; }))
      co_return 0;
    const Mutex::Guard guard = co_await counting_.lock();
    if (failed_[name].marks == marks) co_return failed_[name].count;
    std::int64_t count = 0;
    queue::internal::UntypedQueue tasks(broker_, name, {});
    co_await tasks.visit_dead(queue::kMaxDeadTasks, [&count](const queue::DeadTask&) { ++count; });
    failed_[name] = {std::move(marks), count};
    co_return count;
  }

  const std::shared_ptr<BrokerAccess> access_;
  const bool owns_access_;
  const std::shared_ptr<queue::Broker> broker_;
  Mutex acting_;
  Mutex counting_;
  std::map<std::string, FailedCount> failed_;
};

}  // namespace

Result<std::shared_ptr<WorkQueues>> kafka_work_queues(std::shared_ptr<BrokerAccess> broker,
                                                      const skerry::kafka::ConnectionOptions& connection) {
  Result<std::shared_ptr<queue::Broker>> made = queue::Broker::make({.kafka = connection.brokers,
                                                                     .kafka_properties = connection.properties,
                                                                     .name = connection.client_id,
                                                                     .timeout = kOperatorBrokerTimeout});
  if (!made) return fail(std::move(made));
  const bool owns_access = broker == nullptr;
  if (owns_access)
    broker = std::make_shared<BrokerAccess>([connection] { return BrokerSession::open(connection, {}); });
  return std::make_shared<KafkaWorkQueues>(std::move(broker), owns_access, *std::move(made));
}

}  // namespace skerry::platform
