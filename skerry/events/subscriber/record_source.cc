// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/record_source.h"

#include <utility>

#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/telemetry/log.h"

namespace skerry::events::internal {
namespace {

constexpr std::chrono::seconds kFirstCommitTimeout{2};

class KafkaSource final : public RecordSource {
 public:
  KafkaSource(std::shared_ptr<kafka::Consumer> consumer, kafka::Admin& admin, std::set<std::string> topics,
              Admission admission, std::function<void()> on_assignment)
      : consumer_(std::move(consumer)),
        admin_(admin),
        uncommitted_(std::move(topics)),
        admission_(std::move(admission)),
        on_assignment_(std::move(on_assignment)) {}

  Task<std::optional<kafka::Incoming>> receive() override {
    std::optional<kafka::Incoming> next = co_await consumer_->receive();
    if (next && std::holds_alternative<kafka::Assigned>(*next)) on_assignment_();
    if (!next) co_return next;
    // A consumer that the group has expelled comes back as a new member.
    if (const auto* revoked = std::get_if<kafka::Revoked>(&*next); revoked != nullptr && revoked->lost)
      admitted_ = false;
    if (admission_ && !admitted_ && std::holds_alternative<kafka::Assigned>(*next)) {
      Result<bool> admitted = co_await admission_().result();
      if (!admitted) (void)co_await leave().result();
      admitted_ = co_await std::move(admitted);
    }
    if (const auto* assigned = std::get_if<kafka::Assigned>(&*next);
        assigned != nullptr && (admitted_ || !admission_)) {
      const Result<> made =
          co_await with_timeout(kFirstCommitTimeout, make_first_commits(assigned->partitions)).result();
      if (!made) log::info("the first commit of a group is put off", {{"error", made.error().to_string()}});
    }
    co_return next;
  }
  void confirm(const kafka::Revoked& revoked) override { consumer_->confirm(revoked); }
  void pause(const std::vector<kafka::TopicPartition>& partitions) override { consumer_->pause(partitions); }
  void resume(const std::vector<kafka::TopicPartition>& partitions) override { consumer_->resume(partitions); }
  Task<> commit(std::vector<kafka::PartitionOffset> offsets) override { return consumer_->commit(std::move(offsets)); }
  Task<std::vector<kafka::PartitionOffset>> committed(std::vector<kafka::TopicPartition> partitions) override {
    return consumer_->committed(std::move(partitions));
  }
  Result<> seek(const std::vector<kafka::PartitionOffset>& offsets) override { return consumer_->seek(offsets); }
  std::vector<kafka::PartitionLag> lag() const override { return consumer_->lag(); }
  Task<> close() override { return consumer_->close(); }

 private:
  // One partition stands for its topic. A failure is made up for by the next assignment, or by the first event.
  Task<> make_first_commits(std::vector<kafka::TopicPartition> partitions) {
    std::erase_if(partitions, [this](const kafka::TopicPartition& one) {
      return one.partition != 0 || !uncommitted_.contains(one.topic);
    });
    if (partitions.empty()) co_return;
    const std::vector<kafka::PartitionOffset> commits = co_await consumer_->committed(std::move(partitions));
    for (const kafka::PartitionOffset& known : commits) {
      if (known.offset < 0) {
        const kafka::Watermarks marks = co_await admin_.watermarks(known.partition);
        std::vector<kafka::PartitionOffset> start{{known.partition, marks.first}};
        co_await consumer_->commit(std::move(start));
      }
      uncommitted_.erase(known.partition.topic);
    }
  }

  Task<> leave() {
    co_await with_scope([this](Scope& scope) -> Task<> {
      scope.go([this] { return consumer_->close(); });
      while (const std::optional<kafka::Incoming> next = co_await consumer_->receive()) {
        if (const auto* revoked = std::get_if<kafka::Revoked>(&*next)) consumer_->confirm(*revoked);
      }
    });
  }

  const std::shared_ptr<kafka::Consumer> consumer_;
  kafka::Admin& admin_;
  /// The topics in which the group is not known to have a commit.
  std::set<std::string> uncommitted_;
  const Admission admission_;
  const std::function<void()> on_assignment_;
  bool admitted_ = false;
};

}  // namespace

std::unique_ptr<RecordSource> source_of(std::shared_ptr<kafka::Consumer> consumer, kafka::Admin& admin,
                                        std::set<std::string> topics, Admission admission,
                                        std::function<void()> on_assignment) {
  return std::make_unique<KafkaSource>(std::move(consumer), admin, std::move(topics), std::move(admission),
                                       std::move(on_assignment));
}

}  // namespace skerry::events::internal
