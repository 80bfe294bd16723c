// SPDX-License-Identifier: Apache-2.0
//
// ProducerTable implements idempotent producers (KIP-98). It remembers the last five batches per producer and
// partition, because a producer may have five requests in flight, and uses them to detect duplicates and reject
// out-of-order batches. Pure.
//
//   switch (producers.check(key, batch).kind) { case kNew: ... case kDuplicate: ... }
//   producers.record(key, batch_head);                    // after it is durable
//
// The longest-idle producer is evicted first and may then resume at any sequence number. A producer that is new to a
// partition must start at 0, so if the first of several in-flight batches fails, the others fail too and are resent in
// order.
#pragma once

#include <optional>
#include <vector>

#include "platform/kafka/log/entry.h"
#include "platform/kafka/log/types.h"
#include "skerry/base/internal/lru_map.h"

namespace skerry::platform::kafka::log {

inline constexpr std::size_t kRememberedBatches = 5;

struct ProducerKey {
  ProducerId producer_id = kNoProducerId;
  PartitionKey partition;
  friend auto operator<=>(const ProducerKey&, const ProducerKey&) = default;
};

struct ProducerKeyHash {
  std::size_t operator()(const ProducerKey& key) const {
    return PartitionKeyHash()(key.partition) ^
           std::hash<std::uint64_t>()(static_cast<std::uint64_t>(key.producer_id) * 0x5851f42d4c957f2d);
  }
};

/// Advances a sequence number, wrapping to 0 after 2^31-1.
std::int32_t sequence_after(std::int32_t sequence, std::int32_t records);

/// The state of one producer in one partition.
struct ProducerState {
  struct Remembered {
    std::int32_t first_sequence = 0;
    std::int32_t last_sequence = 0;
    Offset base_offset = 0;
    friend bool operator==(const Remembered&, const Remembered&) = default;
  };
  std::int16_t epoch = 0;
  std::vector<Remembered> batches;  // oldest first, at least one, at most kRememberedBatches
  /// Records between the first batch of this epoch and the oldest that is remembered, counted up to 2^30.
  std::int32_t forgotten_records = 0;
  Timestamp used_at{};
  friend bool operator==(const ProducerState&, const ProducerState&) = default;

  void record(const BatchHead& head);
};

struct SequenceCheck {
  enum class Kind { kNew, kDuplicate, kForgottenDuplicate, kOutOfOrder, kOldEpoch };
  Kind kind = Kind::kNew;
  Offset base_offset = 0;              // for a duplicate, the original batch's offset
  std::int32_t expected_sequence = 0;  // when out of order
};

/// Checks a batch against the producer state. Precondition: the batch has an epoch and a sequence.
SequenceCheck check_sequence(const ProducerState& state, const Batch& batch);

class ProducerTable {
 public:
  explicit ProducerTable(std::size_t max_producers) : max_producers_(max_producers) {}
  ProducerTable(const ProducerTable&) = delete;
  ProducerTable& operator=(const ProducerTable&) = delete;

  /// Null if the producer is unknown. Valid until the table changes.
  const ProducerState* find(const ProducerKey& key) const;
  /// Records the batch. If the table is full, evicts the least recently active producer, unless that one was active
  /// after `keep_after`.
  void record(const ProducerKey& key, const BatchHead& head, Timestamp keep_after = Timestamp::max());
  /// Last activity time of the next eviction candidate; nullopt unless the table is full.
  std::optional<Timestamp> next_to_go() const;
  /// Evicts producers idle since `time` and returns their count.
  std::size_t forget_idle_since(Timestamp time);
  void forget_topic(TopicId topic);
  std::size_t size() const { return producers_.size(); }
  /// No producer with a higher id was ever forgotten.
  ProducerId forgotten_up_to() const { return forgotten_up_to_; }

  /// Calls visit(key, state) for each, the longest idle first.
  template <class F>
  void for_each(F visit) const {
    for (const auto& [key, state] : producers_) visit(key, state);
  }
  /// Adds a producer as the most recently active. Precondition: it is not in the table.
  void restore(const ProducerKey& key, ProducerState state);
  void restore_forgotten_up_to(ProducerId id) { forgotten_up_to_ = id; }

 private:
  void forget_longest_idle();

  const std::size_t max_producers_;
  LruMap<ProducerKey, ProducerState, ProducerKeyHash> producers_;
  ProducerId forgotten_up_to_ = kNoProducerId;
};

}  // namespace skerry::platform::kafka::log
