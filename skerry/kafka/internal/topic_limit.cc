// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/internal/topic_limit.h"

#include <utility>

#include "skerry/base/internal/number.h"
#include "skerry/kafka/internal/topic_changes.h"

namespace skerry::kafka::internal {
namespace {

constexpr const char* kTopicLimitName = "max.message.bytes";

Task<> raise_limit_of(AdminOptions options, std::string topic, std::int64_t bytes) {
  TopicSettings settings = co_await read_topic_settings(options, topic);
  if (parse_number<std::int64_t>(settings.effective[kTopicLimitName]).value_or(0) >= bytes) co_return;
  settings.own[kTopicLimitName] = std::to_string(bytes);
  co_await replace_topic_settings(std::move(options), std::move(topic), std::move(settings.own));
}

}  // namespace

Task<> raise_topic_limit(AdminOptions options, std::string topic, std::int64_t bytes) {
  Result<> raised = co_await raise_limit_of(std::move(options), std::move(topic), bytes).result();
  if (!raised) co_await std::move(raised).error().annotate(fmt::format("set {}={}", kTopicLimitName, bytes));
}

}  // namespace skerry::kafka::internal
