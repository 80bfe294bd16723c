// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/internal/key_placement.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

namespace skerry::events::internal {
namespace {

constexpr std::int64_t kMaxPlacementSamples = 100;
// Fewer keys fit one of the other rules by chance too often.
constexpr std::size_t kMinKeysForOtherRules = 8;

KeyPlacement placement_of(const std::vector<kafka::Record>& records, std::int32_t partitions) {
  using enum kafka::internal::Partitioner;
  std::set<std::string_view> keys;
  for (const kafka::Record& record : records) {
    if (record.key && !record.key->empty()) keys.insert(*record.key);
  }
  for (const auto rule : {kMurmur2, kCrc32, kFnv1a}) {
    const auto fits = [&](std::string_view key) { return partition_for_key(key, partitions, rule) == partitions - 1; };
    if (std::ranges::all_of(keys, fits)) return {.observed = !keys.empty(), .rule = rule};
    if (keys.size() < kMinKeysForOtherRules) break;
  }
  return {.observed = true, .rule = std::nullopt};
}

}  // namespace

Task<KeyPlacement> observe_key_placement(kafka::Admin& admin, std::string topic, std::int32_t partitions) {
  const kafka::TopicPartition last{std::move(topic), partitions - 1};
  const kafka::Watermarks marks = co_await admin.watermarks(last);
  const std::int64_t from = std::max(marks.first, marks.end - kMaxPlacementSamples);
  if (from >= marks.end) co_return KeyPlacement{};
  const std::vector<kafka::Record> records = co_await admin.read_range(last, from, marks.end);
  co_return placement_of(records, partitions);
}

}  // namespace skerry::events::internal
